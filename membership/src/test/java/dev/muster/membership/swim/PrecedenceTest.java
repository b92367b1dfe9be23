package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.SELF;
import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.node;
import static dev.muster.membership.swim.SwimHarness.sends;
import static dev.muster.membership.swim.SwimHarness.suspect;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/**
 * Checks each cell of the precedence table in docs/internals/failure-detection.md: given the stored member state and a
 * received update, the resulting state and side effects.
 */
class PrecedenceTest {
    private static final Duration QUIET = Duration.ofMillis(900);
    private static final Duration GOSSIP = Duration.ofMillis(400);

    @ParameterizedTest(name = "{0} <- {1} => {2} [{4}]")
    @CsvFileSource(resources = "precedence.csv", numLinesToSkip = 1)
    void updates_about_other_nodes_follow_the_precedence_table(
            String held, String heard, String believed, String effects, String source) {
        SwimHarness node = new SwimHarness().among(3, 4, 5, 6);
        node.answering.add(2);
        if (!held.equals("unknown")) {
            node.hear(3, MemberStateText.parse(node(2), 1_002, held));
            hold(node, held);
        }
        node.run(QUIET);

        List<SwimOutput> outputs = new ArrayList<>(node.hear(3, MemberStateText.parse(node(2), 1_002, heard)));
        outputs.addAll(node.run(GOSSIP));

        assertThat(MemberStateText.of(node.swim.find(node(2)))).as(source).isEqualTo(believed);
        assertThat(effects(node(2), held.equals("unknown"), outputs)).as(source).isEqualTo(effects);
    }

    /**
     * Establishes the stored state. A suspicion of an unknown node is ignored, so the node may have to be added as
     * alive first.
     */
    private static void hold(SwimHarness node, String held) {
        if (!MemberStateText.of(node.swim.find(node(2))).equals(held)) {
            node.hear(3, alive(2));
            node.hear(3, MemberStateText.parse(node(2), 1_002, held));
        }
        assertThat(MemberStateText.of(node.swim.find(node(2)))).isEqualTo(held);
    }

    private static String effects(NodeId about, boolean isUnknown, List<SwimOutput> outputs) {
        StringJoiner effects = new StringJoiner(" ").setEmptyValue("nothing");
        if (outputs.stream().anyMatch(SwimOutput.MemberChanged.class::isInstance)) {
            effects.add("changed");
        }
        if (sends(SwimMessage.Gossip.class, outputs).stream()
                .filter(send -> !send.to().equals(about))
                .flatMap(send -> send.packet().gossip().stream())
                .anyMatch(memberState -> memberState.node().equals(about))) {
            effects.add("spread");
        }
        if (outputs.stream().anyMatch(SwimOutput.Expelled.class::isInstance)) {
            effects.add("expelled");
        }
        if (isUnknown
                && sends(SwimMessage.Ping.class, outputs).stream()
                        .anyMatch(send -> send.to().equals(about))) {
            effects.add("asked");
        }
        return effects.toString();
    }

    @ParameterizedTest(name = "self at 5 <- {0} => {1} [{3}]")
    @CsvFileSource(resources = "precedence-self.csv", numLinesToSkip = 1)
    void updates_about_this_node_are_refuted_or_expel_it(String heard, String believed, String effects, String source) {
        SwimHarness node = new SwimHarness().among(3, 4, 5, 6);
        node.hear(3, suspect(SwimHarness.OWN, 4, 4));
        node.run(QUIET);
        assertThat(node.swim.incarnation()).isEqualTo(5);

        List<SwimOutput> outputs = new ArrayList<>(node.hear(3, MemberStateText.parse(SELF, 1_001, heard)));
        outputs.addAll(node.run(GOSSIP));

        assertThat(MemberStateText.of(node.swim.find(SELF))).as(source).isEqualTo(believed);
        assertThat(effects(SELF, false, outputs)).as(source).isEqualTo(effects);
    }

    /** The merge is commutative and associative. */
    @Test
    void the_order_of_updates_does_not_affect_the_result() {
        for (long seed = 0; seed < 200; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            List<MemberState> facts = new ArrayList<>();
            for (int index = 0; index < 4; index++) {
                facts.add(MemberStateTest.any(random));
            }
            List<MemberState> outcomes = new ArrayList<>();

            permute(facts, 0, order -> outcomes.add(outcome(order)));

            String description = "seed " + seed + " of " + facts;
            assertThat(outcomes).as(description).hasSize(24);
            assertThat(outcomes).as(description).containsOnly(outcomes.get(0));
        }
    }

    /**
     * Applies the updates in order. For a final state only the status is compared, because the other fields freeze when
     * it is reached.
     */
    private static MemberState outcome(List<MemberState> order) {
        SwimHarness node = new SwimHarness().knowing(2, 3);
        order.forEach(memberState -> node.hear(3, memberState));
        MemberState outcome = node.belief(2);
        return outcome.status().isFinal() ? alive(2).withFinalStatus(outcome.status()) : outcome;
    }

    private static void permute(List<MemberState> facts, int from, Consumer<List<MemberState>> action) {
        if (from == facts.size()) {
            action.accept(List.copyOf(facts));
            return;
        }
        for (int next = from; next < facts.size(); next++) {
            Collections.swap(facts, from, next);
            permute(facts, from + 1, action);
            Collections.swap(facts, from, next);
        }
    }

    @Test
    void a_known_incarnation_never_decreases() {
        for (long seed = 0; seed < 200; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            SwimHarness node = new SwimHarness().knowing(2, 3);
            long known = 0;
            long own = 0;
            for (int step = 0; step < 50; step++) {
                MemberState said = MemberStateTest.any(random);
                node.hear(3, random.nextBoolean() ? said : about(SELF, said));

                assertThat(node.belief(2).incarnation())
                        .as("seed %d step %d", seed, step)
                        .isGreaterThanOrEqualTo(known);
                assertThat(node.swim.incarnation())
                        .as("seed %d step %d", seed, step)
                        .isGreaterThanOrEqualTo(own);
                known = node.belief(2).incarnation();
                own = node.swim.incarnation();
            }
        }
    }

    private static MemberState about(NodeId node, MemberState memberState) {
        return new MemberState(
                node,
                memberState.startTimeMillis(),
                memberState.incarnation(),
                memberState.status(),
                memberState.isLeaving(),
                memberState.suspectingNodes(),
                memberState.metadata());
    }
}
