package dev.muster.simulation.downing;

import static dev.muster.simulation.downing.LeaseTrafficRun.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.nodelease.LeasePolls;
import dev.muster.simulation.downing.LeaseTrafficRun.Node;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the collector of 36 members is replaced in time when it is silent, and gets few helpers when it is late. */
@Tag("extended")
class CollectorFailoverTest {
    private static final int NODES = 36;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Integer.getInteger("muster.seeds", 2));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void no_survivor_loses_its_lease_when_the_collector_and_its_eight_successors_fall_silent(long seed) {
        LeaseTrafficRun run = start(seed);

        silenceFirstNine(run);

        assertNoLeaseWasLost(run);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void no_survivor_loses_its_lease_when_they_fall_silent_just_after_a_slow_period(long seed) {
        LeaseTrafficRun run = start(seed);
        run.latencyNanos = SECOND;
        run.runFor(10 * SECOND);
        run.latencyNanos = SECOND / 1000;
        run.runFor(2 * SECOND); // The last slow messages arrive.
        run.secondsUntil(() -> run.running.values().stream().allMatch(Node::hasLease));
        run.runFor(SECOND);
        run.resetCounts();

        silenceFirstNine(run);

        assertNoLeaseWasLost(run);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void no_survivor_loses_its_lease_when_the_first_nine_are_killed(long seed) {
        LeaseTrafficRun run = start(seed);

        run.kill(firstNine(run));
        run.runFor(10 * SECOND);

        assertThat(run.hasOnlyRunningMembers()).isTrue();
        assertThat(run.messagesByType.get("Renew")).isLessThan(500);
        assertNoLeaseWasLost(run);
    }

    /** An idle member sends 3.9 messages per second on average. Each message takes between one and two times the latency. */
    @ParameterizedTest
    @CsvSource({"140, 5", "400, 7", "1000, 6", "2000, 8"})
    void slowness_that_all_share_starts_few_collectors(long latencyMillis, int maxPerSecond) {
        LeaseTrafficRun run = start(1);

        run.latencyNanos = latencyMillis * SECOND / 1000;
        run.runFor(20 * SECOND);

        System.out.println("Messages per member and second: " + run.meanMessages() / 20);
        assertThat(run.meanMessages() / 20).isLessThan(maxPerSecond);
    }

    @Test
    void leases_last_while_every_message_takes_up_to_half_a_second() {
        LeaseTrafficRun run = start(1);

        run.latencyNanos = SECOND / 4;
        run.runFor(20 * SECOND);

        assertNoLeaseWasLost(run);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void the_members_leave_a_collector_that_alone_is_slow(long seed) {
        LeaseTrafficRun run = start(seed);
        NodeId slow = firstNine(run).get(0);

        run.extraLatencyNanos = (from, to) -> slow.equals(from) || slow.equals(to) ? SECOND * 7 / 10 : 0;
        run.runFor(20 * SECOND);

        assertThat(run.running.values()).filteredOn(node -> node.hasLostLease).allMatch(node -> node.id.equals(slow));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void the_members_leave_a_collector_that_polls_but_hears_only_a_minority(long seed) {
        LeaseTrafficRun run = start(seed);
        List<NodeId> heard = firstNine(run);
        NodeId deaf = heard.get(0);

        run.isCut = (from, to) -> to.equals(deaf) && !heard.contains(from);
        run.runFor(10 * SECOND);

        assertThat(run.running.values()).filteredOn(node -> node.hasLostLease).allMatch(node -> node.id.equals(deaf));
    }

    /** The seed also shifts the fault against the rounds of the collector. */
    private static LeaseTrafficRun start(long seed) {
        LeaseTrafficRun run = new LeaseTrafficRun(seed, NODES);
        run.runFor(seed * 130 % 500 * SECOND / 1000);
        run.resetCounts();
        return run;
    }

    /** Nothing reports the silence, as when a rack loses power. */
    private static void silenceFirstNine(LeaseTrafficRun run) {
        firstNine(run).forEach(run.running::remove);
        run.runFor(6 * SECOND);
    }

    private static List<NodeId> firstNine(LeaseTrafficRun run) {
        return run.running.keySet().stream()
                .sorted(Comparator.comparingLong(LeasePolls::numberBase))
                .limit(9)
                .toList();
    }

    private static void assertNoLeaseWasLost(LeaseTrafficRun run) {
        assertThat(run.running.values().stream().filter(node -> !node.hasLease() || node.hasLostLease))
                .isEmpty();
    }
}
