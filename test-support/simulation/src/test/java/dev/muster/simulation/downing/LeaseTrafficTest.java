package dev.muster.simulation.downing;

import static dev.muster.simulation.downing.LeaseTrafficRun.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.simulation.downing.LeaseTrafficRun.Node;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds the lease traffic of a member to budgets that are the same at any size, which {@code -Dmuster.nodes} sets. */
class LeaseTrafficTest {
    private static final int NODES = Integer.getInteger("muster.nodes", 64);

    private final LeaseTrafficRun run = new LeaseTrafficRun(Long.getLong("muster.seed", 1), NODES);

    @Test
    void an_idle_member_sends_two_messages_per_second_and_one_collector_as_many_as_all_others() {
        run.runFor(10 * SECOND);

        report("10 s idle");
        assertThat(run.meanMessages()).isLessThan(43);
        assertThat(run.busiestFirst().get(1).messages).isLessThan(23);
        assertThat(run.meanProbes()).isZero();
        assertNoLeaseWasLost();
    }

    @Test
    void a_join_costs_each_member_a_constant_number_of_messages() {
        Node joiner = run.join();
        run.runFor(10 * SECOND);

        report("10 s with a join");
        assertThat(joiner.hasLease()).isTrue();
        assertThat(run.meanMessages()).isLessThan(60);
        assertNoLeaseWasLost();
    }

    @Test
    void the_survivors_keep_their_leases_when_a_quarter_is_killed_with_the_collector() {
        SortedSet<NodeId> victims = everyFourth();
        victims.add(findCollector());

        run.kill(victims);
        run.runFor(10 * SECOND);

        report("10 s with a quarter killed");
        assertThat(run.hasOnlyRunningMembers()).isTrue();
        assertThat(run.running).hasSize(NODES - victims.size());
        assertThat(run.meanMessages()).isLessThan(120);
        assertThat(run.meanProbes()).isLessThan(65);
        assertNoLeaseWasLost();
    }

    @Test
    void a_quarter_that_is_cut_off_with_the_collector_is_downed_after_its_leases_have_expired() {
        SortedSet<NodeId> minority = everyFourth();
        minority.add(findCollector());
        NodeId observer = run.running.keySet().stream()
                .filter(node -> !minority.contains(node))
                .findFirst()
                .orElseThrow();

        run.isCut = (from, to) -> minority.contains(from) != minority.contains(to);
        run.accuse(observer, minority);

        assertThat(run.secondsUntil(() -> run.running.size() == NODES - minority.size()))
                .isLessThan(6);
        assertNoLeaseWasLost();
    }

    @Test
    void a_member_that_cannot_reach_the_collector_keeps_its_lease() {
        NodeId collector = findCollector();
        List<NodeId> pair = List.of(collector, run.busiestFirst().get(NODES - 1).id);

        run.isCut = (from, to) -> pair.contains(from) && pair.contains(to);
        run.runFor(10 * SECOND);

        assertThat(run.meanMessages()).isLessThan(90);
        assertNoLeaseWasLost();
    }

    @Test
    void slowness_that_all_share_adds_a_bounded_amount_of_traffic_and_leases_return_when_it_ends() {
        run.latencyNanos = 2 * SECOND;
        run.runFor(40 * SECOND);

        report("40 s with every message 2 to 4 s late");
        assertThat(run.meanMessages()).isLessThan(40 * 9);
        run.latencyNanos = SECOND / 1000;
        assertThat(run.secondsUntil(() -> run.running.values().stream().allMatch(Node::hasLease)))
                .isLessThan(5);
        assertThat(run.running).hasSize(NODES);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void no_node_gives_up_while_its_certificates_are_several_leases_late(long seed) {
        LeaseTrafficRun small = new LeaseTrafficRun(seed, 16);

        small.latencyNanos = 5 * SECOND;
        small.runFor(60 * SECOND);
        small.latencyNanos = SECOND / 1000;
        small.runFor(20 * SECOND);

        assertThat(small.running.values()).hasSize(16).allMatch(Node::hasLease);
    }

    @Test
    void leases_last_while_every_message_takes_a_fifth_of_a_second() {
        run.latencyNanos = SECOND / 7;
        run.runFor(20 * SECOND);

        report("20 s with every message 0.14 to 0.28 s late");
        assertThat(run.meanMessages()).isLessThan(20 * 8);
        assertNoLeaseWasLost();
    }

    private NodeId findCollector() {
        run.runFor(2 * SECOND);
        NodeId collector = run.busiestFirst().get(0).id;
        run.resetCounts();
        return collector;
    }

    private SortedSet<NodeId> everyFourth() {
        List<NodeId> nodes = List.copyOf(run.running.keySet());
        return new TreeSet<>(IntStream.range(0, NODES / 4)
                .mapToObj(index -> nodes.get(4 * index))
                .toList());
    }

    private void assertNoLeaseWasLost() {
        assertThat(run.running.values()).allMatch(node -> node.hasLease() && !node.hasLostLease);
    }

    private void report(String period) {
        System.out.printf(
                "%d nodes, %s: a member sent %.1f messages (median %d) and %.1f probes; %d collectors, %s%n",
                NODES,
                period,
                run.meanMessages(),
                run.busiestFirst().get(run.running.size() / 2).messages,
                run.meanProbes(),
                run.collectors.size(),
                run.messagesByType);
    }
}
