package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.DurableSchedule.COUNTER;
import static dev.muster.crdt.replication.DurableSchedule.SET;
import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Level;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates clusters large enough that members relay changes for each other. */
@Tag("extended")
class RelayTest {
    private static final int SEEDS = Integer.getInteger("muster.crdt.seeds", 2);
    private static final int NODES = PeerOverlay.MAX_FULL_MESH_SIZE + 4;
    private static final int CHANGE_BYTES = 4096;
    private static final int CHANGES = 10;
    private static final LinkFaults LOSSY =
            LinkFaults.quiet().withLoss(0.05).withDelay(Delay.between(MILLI / 5, 2 * MILLI));

    private final SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 0);

    /**
     * The cost of replicating the changes of one node.
     *
     * @param copies the bytes sent by the busiest node, divided by the size of the changes
     * @param millis the longest time that a change took to reach every node
     * @param idleBytes the bytes sent by the busiest node in one idle second before the changes
     */
    private record Cost(double copies, long millis, long idleBytes) {}

    @Test
    void none_of_100_nodes_sends_more_than_12_times_the_size_of_a_change() {
        requireConstantCost(100);
    }

    @Test
    @Tag("chaos")
    void none_of_1000_nodes_sends_more_than_12_times_the_size_of_a_change() {
        requireConstantCost(1000);
    }

    @SuppressWarnings("SystemOut") // prints the figures for docs/reference/scale.md
    private void requireConstantCost(int nodes) {
        start(nodes);

        Cost cost = cost();

        System.out.println(nodes + " nodes: " + cost);
        assertThat(cost.copies).isLessThan(12);
        assertThat(cost.millis).isLessThan(500);
        assertThat(cost.idleBytes).isLessThan(1000);
    }

    @Test
    void late_deltas_under_steady_writes_do_not_make_a_member_compare_with_every_peer() {
        start(24);
        cluster.runFor(10 * SECOND);
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(100 * MILLI, 400 * MILLI)));
        List<ReplicationMessage> sent = recordSent(cluster.node(12), ReplicationMessage.Summary.class);

        writeSteadily(0, 200);

        assertThat(sent).hasSizeBetween(10, 45);
        cluster.runFor(2 * SECOND);
        assertThat(cluster.all())
                .allMatch(node -> DurableSchedule.set(node, SET).size() == 200);
    }

    @Test
    void joins_in_quick_succession_share_one_round_of_summaries() {
        start(NODES);
        cluster.runFor(10 * SimulatedCluster.SECOND);
        List<ReplicationMessage> sent = recordSent(cluster.node(NODES / 2), ReplicationMessage.Summary.class);

        for (int joiner = NODES; joiner < NODES + 8; joiner++) {
            cluster.start(joiner);
            cluster.runFor(500 * MILLI);
        }
        cluster.runFor(6 * SimulatedCluster.SECOND);

        assertThat(sent.size()).isLessThan(4 * NODES); // A round for each join would be over twice as many.
    }

    @Test
    void a_join_costs_a_member_a_constant_number_of_summaries() {
        start(100);
        cluster.runFor(30 * SECOND);
        List<ReplicationMessage> sent = recordSent(cluster.node(50), ReplicationMessage.Summary.class);

        cluster.start(100);
        cluster.runFor(20 * SECOND);

        assertThat(sent).hasSizeLessThan(80); // Its eight peers get about 50 of them in any case.
    }

    @Test
    void a_member_sends_fewer_batches_while_they_wait_in_queues() {
        start(NODES);
        List<ReplicationMessage> sent = recordSent(cluster.node(12), ReplicationMessage.Deltas.class);
        writeSteadily(0, 200);
        int whileFast = sent.size();

        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI, 60 * MILLI)));
        writeSteadily(200, 300);
        sent.clear();
        writeSteadily(300, 500);
        int whileSlow = sent.size();
        cluster.runFor(2 * SECOND);

        assertThat(whileSlow).isLessThan(whileFast / 3);
        assertThat(cluster.all())
                .allMatch(node -> DurableSchedule.set(node, SET).size() == 500);
    }

    @Test
    void a_distant_member_gets_as_many_batches_as_a_near_one() {
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(40 * MILLI, 40 * MILLI + 1)));
        cluster.startTogether(NODES);
        cluster.runFor(4 * SECOND);
        List<ReplicationMessage> sent = recordSent(cluster.node(12), ReplicationMessage.Deltas.class);

        for (int number = 0; number < 100; number++) {
            CrdtStore store = cluster.node(12).store;
            byte[] element = DurableSchedule.element(number);
            store.write(SET.shard(), shard -> AWSet.in(shard, SET).added(store.replica(), element));
            cluster.runFor(50 * MILLI);
        }

        assertThat(sent).hasSizeGreaterThan(6 * 100);
    }

    @Test
    void a_joiner_that_becomes_the_writer_of_the_durable_keys_stores_them() {
        cluster.capabilities = MemberCapabilities.fromRoles(Crdts.roles(List.of("*")));
        start(NODES);
        cluster.runFor(20 * SECOND);

        cluster.start(-1);
        cluster.runFor(5 * SECOND);
        cluster.node(7).store.counterSlot(COUNTER).add(1);

        assertThat(flush(cluster.node(7), Level.STORED).reached()).isEqualTo(1);
    }

    @Test
    void a_flush_to_the_store_does_not_wait_for_the_next_batch() {
        cluster.capabilities = MemberCapabilities.fromRoles(Crdts.roles(List.of("*")));
        start(12);
        SimulatedCluster.Node writer = cluster.node(7);
        slowDownBatches();
        long startNanos = cluster.network().nowNanos();

        for (int number = 0; number < 4; number++) {
            DurableSchedule.add(writer, SET, -1 - number);
            assertThat(flush(writer, Level.STORED).reached()).isEqualTo(1);
        }

        assertThat(cluster.network().nowNanos() - startNanos).isLessThan(500 * MILLI);
    }

    @Test
    void a_transfer_of_rights_does_not_wait_for_the_next_batch() {
        Key stock = new Key("stock", Key.Type.BOUNDED_COUNTER);
        start(12);
        SimulatedCluster.Node donor = cluster.node(3);
        SimulatedCluster.Node taker = cluster.node(7);
        donor.store.write(
                stock.shard(), shard -> BoundedCounter.in(shard, stock).added(donor.id.uid(), 100));
        slowDownBatches();
        DurableSchedule.add(donor, SET, -1);
        DurableSchedule.add(taker, SET, -2);
        cluster.runFor(50 * MILLI);

        taker.replicator.requestTake(cluster.network().nowNanos(), 1, stock, 1, Duration.ofSeconds(5));
        cluster.runFor(100 * MILLI);

        assertThat(taker.replicator.drainTakeResults(cluster.network().nowNanos()))
                .extracting(TakeResult::status)
                .containsExactly(TakeResult.Status.TAKEN);
    }

    /** Leaves the members with long gaps between their batches, on a network that is fast again and keeps the order. */
    private void slowDownBatches() {
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI, 60 * MILLI)));
        writeSteadily(0, 150);
        cluster.runFor(SECOND);
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI, MILLI)));
    }

    @ParameterizedTest
    @ValueSource(ints = {12, 32})
    void the_last_write_of_a_crashed_member_spreads_from_the_one_member_that_has_it(int nodes) {
        start(nodes);
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI, 20 * MILLI)));
        writeSteadily(0, 100);
        cluster.runFor(3 * SECOND);
        SimulatedCluster.Node writer = cluster.node(nodes - 1);
        cluster.receiving = (at, message) -> message instanceof ReplicationMessage.Deltas
                        && at.sender.equals(writer.id)
                        && !at.equals(cluster.node(3))
                ? new ReplicationMessage.Ack(0)
                : message;

        DurableSchedule.add(writer, SET, 100);
        cluster.runFor(100 * MILLI);
        cluster.crash(nodes - 1);
        cluster.runFor(5 * SECOND); // The members hear of the crash after one to two seconds.

        assertThat(cluster.all())
                .allMatch(node -> DurableSchedule.set(node, SET).size() == 101);
    }

    private List<ReplicationMessage> recordSent(SimulatedCluster.Node member, Class<?> kind) {
        List<ReplicationMessage> sent = new ArrayList<>();
        cluster.sending = (from, message) -> {
            if (from.equals(member) && kind.isInstance(message)) {
                sent.add(message);
            }
            return message;
        };
        return sent;
    }

    /** Adds one element every 50 ms, through each member in turn. */
    private void writeSteadily(int fromNumber, int toNumber) {
        for (int number = fromNumber; number < toNumber; number++) {
            CrdtStore store = cluster.node(number % cluster.all().size()).store;
            byte[] element = DurableSchedule.element(number);
            store.write(SET.shard(), shard -> AWSet.in(shard, SET).added(store.replica(), element));
            cluster.runFor(50 * MILLI);
        }
    }

    @Test
    void the_test_detects_members_that_do_not_relay() {
        start(NODES);
        cluster.sending = (from, message) -> message instanceof ReplicationMessage.Deltas && from.id.uid() != 1
                ? new ReplicationMessage.Ack(0)
                : message;

        assertThatThrownBy(this::cost).hasMessageContaining("everywhere");
    }

    @Test
    void changes_are_routed_around_members_whose_crash_is_not_yet_detected() {
        start(NODES);
        List<SimulatedCluster.Node> all = cluster.all();
        all.subList(NODES - 7, NODES).forEach(node -> cluster.network().crash(node.id.address()));

        DurableSchedule.add(all.get(0), SET, 1);
        cluster.runFor(200 * MILLI);

        assertThat(all.subList(0, NODES - 7))
                .allMatch(node -> DurableSchedule.set(node, SET).size() == 1);
    }

    @Test
    @Tag("slow")
    void each_node_stays_consistent_while_the_cluster_shrinks_below_the_relay_threshold() {
        for (int seed = 0; seed < SEEDS; seed++) {
            ReplicationSchedule schedule =
                    new ReplicationSchedule(seed, PeerOverlay.MAX_FULL_MESH_SIZE + (seed % 2 == 0 ? 2 : 6));
            schedule.writeThroughAPartition();
            schedule.writeThroughCrashesAndJoins();
            schedule.requireThatAllBecomeEqual();
        }
    }

    @Test
    @Tag("slow")
    void flushes_and_catch_ups_count_members_that_are_not_peers() {
        start(NODES);
        SimulatedCluster.Node writer = cluster.node(0);
        cluster.isolate(1);
        DurableSchedule.add(writer, SET, 1);

        assertThat(flush(writer, Level.ALL).reached()).isEqualTo(NODES - 1);
        cluster.network().heal();
        assertThat(flush(writer, Level.ALL).reached()).isEqualTo(NODES);

        SimulatedCluster.Node joiner = cluster.start(NODES);
        joiner.replicator.requestCatchUp(cluster.network().nowNanos(), 1, Level.ALL, Duration.ofSeconds(20));
        assertThat(cluster.end(joiner).reached()).isEqualTo(NODES + 1);
        assertThat(DurableSchedule.set(joiner, SET).size()).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void durable_keys_are_restored_and_departed_members_and_deleted_counters_are_collected() {
        cluster.capabilities = MemberCapabilities.fromRoles(Crdts.roles(List.of("*")));
        start(NODES);
        cluster.all().forEach(node -> node.store.counterSlot(COUNTER).add(1));
        assertThat(cluster.all()).allMatch(node -> flush(node, Level.STORED).reached() == 1);

        IntStream.range(0, NODES).forEach(cluster::crash);
        start(NODES);
        cluster.runFor(10 * SECOND);
        assertThat(cluster.all())
                .allMatch(node -> node.store.counterSlot(COUNTER).value() == NODES)
                .allMatch(node -> node.store.shard(COUNTER.shard()).size() == 1);

        cluster.node(7).store.delete(COUNTER);
        cluster.runFor(60 * SECOND);
        assertThat(cluster.all())
                .map(node -> node.store.shard(COUNTER.shard()))
                .allMatch(shard -> shard.size() == 0 && shard.replacementCount() == 0);
    }

    private void start(int nodes) {
        cluster.faults(LOSSY);
        cluster.startTogether(nodes);
        cluster.runFor(4 * SECOND);
    }

    private WaitOutcome flush(SimulatedCluster.Node node, Level level) {
        long nowNanos = cluster.network().nowNanos();
        node.store.drainDirtyShards(node.replicator::onLocalWrite);
        node.replicator.requestFlush(nowNanos, nowNanos, level, Duration.ofSeconds(5));
        return cluster.end(node);
    }

    private Cost cost() {
        long idleBytes = busiest(() -> cluster.runFor(SECOND));
        List<Long> millis = new ArrayList<>();
        long bytes = busiest(() -> {
            IntStream.rangeClosed(1, CHANGES).forEach(number -> millis.add(spread(number)));
            cluster.runFor(SECOND); // Includes retransmissions.
        });
        return new Cost((double) bytes / (CHANGES * CHANGE_BYTES), Collections.max(millis), idleBytes);
    }

    private long spread(int number) {
        CrdtStore store = cluster.node(0).store;
        byte[] element = Arrays.copyOf(DurableSchedule.element(number), CHANGE_BYTES);
        store.write(SET.shard(), shard -> AWSet.in(shard, SET).added(store.replica(), element));
        for (long millis = 10; millis < 5000; millis += 10) {
            cluster.runFor(10 * MILLI);
            if (cluster.all().stream()
                    .allMatch(node -> DurableSchedule.set(node, SET).size() == number)) {
                return millis;
            }
        }
        throw new AssertionError("a change must arrive everywhere");
    }

    private long busiest(Runnable work) {
        cluster.all().forEach(node -> node.ownSentBytes = 0);
        work.run();
        return cluster.all().stream().mapToLong(node -> node.ownSentBytes).max().orElseThrow();
    }
}
