package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills a quarter of a cluster under load, on processors that need time for each message. */
@Tag("extended")
class ProcessorLoadTest {
    private static final long SEED = Long.getLong("muster.seed", 1);
    private static final int SECONDS = 15;

    /** With this cost, the load alone keeps two processors about half busy. */
    private static final long SHARED_MESSAGE_NANOS = MILLI;

    @Test
    void slow_processors_cause_no_further_messages_and_cost_no_lease() {
        LoadedCluster idle = new LoadedCluster(SEED, 36, 36, 0);
        LoadedCluster busy = new LoadedCluster(SEED, 36, 2, SHARED_MESSAGE_NANOS);

        double amplification = (double) countMessagesOfKill(busy) / countMessagesOfKill(idle);

        assertThat(amplification).isLessThan(1.3);
        assertRecovered(busy);
    }

    @Test
    void an_eager_repeat_collapses_the_cluster() {
        LoadedCluster idle = new LoadedCluster(SEED, 36, 36, 0);
        LoadedCluster busy = new LoadedCluster(SEED, 36, 2, SHARED_MESSAGE_NANOS);
        idle.repeatsEagerly = true;
        busy.repeatsEagerly = true;
        busy.run.areLeasesUrgent = false;

        double amplification = (double) countMessagesOfKill(busy) / countMessagesOfKill(idle);

        assertThat(amplification).isGreaterThan(3);
        assertThat(busy.run.nodes()).allMatch(node -> node.hasLostLease);
    }

    @Test
    void leases_on_their_own_lane_outlast_a_collapse_of_other_traffic() {
        LoadedCluster busy = new LoadedCluster(SEED, 36, 2, SHARED_MESSAGE_NANOS);
        busy.repeatsEagerly = true;

        countMessagesOfKill(busy);

        assertThat(busy.longestQueueNanos()).isGreaterThan(10 * SECOND);
        assertThat(busy.run.nodes()).hasSize(27).noneMatch(node -> node.hasLostLease);
    }

    /** With {@code -Dmuster.nodes=1000}, this takes twenty minutes and 7 GB of heap. */
    @Test
    @Tag("chaos")
    void a_large_cluster_survives_the_loss_of_a_quarter() {
        int nodes = Integer.getInteger("muster.nodes", 200);
        LoadedCluster cluster = new LoadedCluster(SEED, nodes, nodes, MILLI / 20);

        long messages = countMessagesOfKill(cluster);

        System.out.printf("%d nodes: %d messages per node and second%n", nodes, messages / nodes / SECONDS);
        assertRecovered(cluster);
    }

    private static long countMessagesOfKill(LoadedCluster cluster) {
        cluster.writeFor(3);
        cluster.run.resetCounts();
        cluster.messages = 0;
        cluster.killQuarter();
        cluster.writeFor(SECONDS);
        return cluster.messages
                + cluster.run.nodes().stream().mapToLong(node -> node.messages).sum();
    }

    /** A write of the last moment before the kill may have been lost with its node. */
    private static void assertRecovered(LoadedCluster cluster) {
        cluster.run.runFor(2 * SECOND);
        assertThat(cluster.run.hasOnlyRunningMembers()).isTrue();
        assertThat(cluster.run.nodes()).allMatch(node -> node.hasLease() && !node.hasLostLease);
        assertThat(cluster.haveAllWritesFrom(cluster.writeCount() - 20 * SECONDS))
                .isTrue();
    }
}
