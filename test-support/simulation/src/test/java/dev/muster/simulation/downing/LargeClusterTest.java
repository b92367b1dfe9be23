package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.DowningSettings;
import dev.muster.membership.lease.Rule;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Beyond 32 members a routine renewal goes to some members only. Failure detection is what real nodes have. */
class LargeClusterTest {
    private static final long SECOND = 1_000 * World.MILLISECOND;
    private static final int NODES = 34;
    private static final Set<Rule> NONE = EnumSet.noneOf(Rule.class);
    private static final Set<Rule> AS_IF_LARGE = EnumSet.of(Rule.SMALL_CLUSTERS_ASK_ALL);

    @Test
    void an_idle_cluster_sends_less_in_all_than_leases_alone_would_if_all_asked_all() {
        World world = world(NONE);
        long before = world.network.delivered();

        assertThat(lapses(world, world.running(), 3)).isZero();

        long allAskAll = 6L * NODES * 2 * (NODES - 1); // six rounds of a renewal and a vote
        assertThat(world.network.delivered() - before).as("all messages").isLessThan(allAskAll);
    }

    @Test
    @Tag("slow")
    void nobody_loses_its_lease_when_a_fifth_of_all_messages_is_lost() {
        assertThat(lapsesUnderLoss(NONE)).isZero();
    }

    @Test
    void leases_are_lost_then_by_nodes_that_never_ask_the_rest() {
        assertThat(lapsesUnderLoss(EnumSet.of(Rule.ASK_THE_REST))).isPositive();
    }

    @Test
    @Tag("slow")
    void the_least_majority_keeps_its_leases_in_a_partition_and_removes_the_others() {
        World world = world(NONE);
        // Scattered, as a node of the model watches the next nine addresses only.
        List<Node> few = IntStream.range(0, NODES / 2 - 1)
                .mapToObj(index -> world.running().get(2 * index))
                .toList();
        List<Node> many =
                world.running().stream().filter(node -> !few.contains(node)).toList();

        world.network.partition(names(many), names(few));

        for (int second = 0; second < 60 && !isAlone(many); second++) {
            assertThat(lapses(world, many, 1)).isZero();
        }
        assertThat(isAlone(many)).isTrue();
        assertThat(few).noneMatch(Node::isEntitled);
    }

    @Test
    @Tag("slow")
    void random_faults_break_nothing_where_small_clusters_do_the_same() {
        for (long seed = 1; seed <= 20; seed++) {
            assertThat(RandomRun.run(seed, 7, 20, Optional.empty(), AS_IF_LARGE).violation())
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }

    private static boolean isAlone(List<Node> side) {
        return side.stream().allMatch(node -> Long.bitCount(node.daemon.gossip().members()) == side.size());
    }

    private static long lapsesUnderLoss(Set<Rule> off) {
        World world = world(off);
        world.network.faults(world.network.faults().withLoss(0.2));
        return lapses(world, world.running(), 5);
    }

    /** How often one of {@code nodes} is seen without a lease in so many seconds. */
    private static long lapses(World world, List<Node> nodes, int seconds) {
        long lapses = 0;
        for (int step = 0; step < 20 * seconds; step++) {
            world.network.runFor(SECOND / 20);
            lapses += nodes.stream().filter(node -> !node.isEntitled()).count();
        }
        return lapses;
    }

    private static List<String> names(List<Node> nodes) {
        return nodes.stream().map(node -> node.name).toList();
    }

    /** All are up and have leases. */
    private static World world(Set<Rule> off) {
        Plan plan = new Plan(
                NODES,
                0,
                DowningSettings.lan(),
                0.001,
                10 * SECOND,
                5 * SECOND,
                List.of(),
                true,
                Port.SILENT,
                new FaultPlan(List.of()),
                SECOND);
        World world = new World(1, plan, off, SwimDetector::new);
        world.network.runUntil(2 * SECOND);
        return world;
    }
}
