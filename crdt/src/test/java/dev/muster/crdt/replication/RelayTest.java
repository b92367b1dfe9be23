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
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.MembershipEvent;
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
        requireConstantCost(100, 1000);
    }

    @Test
    @Tag("chaos")
    void none_of_1000_nodes_sends_more_than_12_times_the_size_of_a_change() {
        requireConstantCost(1000, 2500);
    }

    @SuppressWarnings("SystemOut") // prints the figures for docs/reference/scale.md
    private void requireConstantCost(int nodes, int maxMillis) {
        start(nodes);
        cluster.runFor(6 * SECOND); // Until all members have joined.

        Cost cost = cost();

        System.out.println(nodes + " nodes: " + cost);
        assertThat(cost.copies).isLessThan(12);
        assertThat(cost.millis).isLessThan(maxMillis);
        assertThat(cost.idleBytes).isLessThan(1000);
    }

    @Test
    void late_deltas_under_steady_writes_do_not_make_a_member_compare_with_every_peer() {
        start(24);
        cluster.runFor(10 * SECOND);
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(100 * MILLI, 400 * MILLI)));
        List<ReplicationMessage> sent = recordSent(cluster.node(12), ReplicationMessage.Summary.class);

        writeSteadily(0, 200);

        assertThat(sent).hasSizeBetween(4, 6);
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
        cluster.runFor(10 * SECOND);
        List<ReplicationMessage> sent = recordSent(cluster.node(50), ReplicationMessage.Summary.class);

        cluster.start(100);
        cluster.runFor(20 * SECOND);

        assertThat(sent).hasSizeLessThan(20); // Its peers get ten of them in any case.
    }

    @Test
    void a_write_costs_at_most_20_messages_and_is_everywhere_within_a_second() {
        startWithoutLoss(NODES);
        writeSteadily(0, 400); // Until each member has compared its data with all its peers.
        long earlierFrames = cluster.sentFrames;

        for (int number = 400; number < 800; number++) {
            writeSteadily(number, number + 1);
            byte[] written = DurableSchedule.element(number - 19);
            assertThat(cluster.all())
                    .allMatch(node -> DurableSchedule.set(node, SET).contains(written));
        }

        assertThat((cluster.sentFrames - earlierFrames) / 400.0).isLessThanOrEqualTo(20);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 400, 1500})
    void slow_messages_cause_no_further_ones(int delayMillis) {
        startWithoutLoss(NODES);
        long whileFast = countFrames(() -> writeSteadily(0, 300));
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(delayMillis * MILLI / 2, delayMillis * MILLI)));

        long whileSlow = countFrames(() -> writeSteadily(300, 600));

        assertThat((double) whileSlow / whileFast).isLessThan(1.3);
        cluster.runFor(30 * SECOND);
        assertThat(cluster.all())
                .allMatch(node -> DurableSchedule.set(node, SET).size() == 600);
    }

    @Test
    void ten_times_the_writes_cost_less_than_three_times_the_messages() {
        startWithoutLoss(NODES);
        long forFew = countFrames(() -> writeSteadily(0, 100));

        long forMany = countFrames(() -> write(100, 1100, 5 * MILLI));

        assertThat(forMany).isLessThan(3 * forFew);
    }

    @Test
    void nine_members_get_each_write_at_once() {
        startWithoutLoss(9);

        for (int number = 0; number < 50; number++) {
            write(number, number + 1, 25 * MILLI);
            int written = number + 1;
            assertThat(cluster.all())
                    .allMatch(node -> DurableSchedule.set(node, SET).size() == written);
        }
    }

    @Test
    void flushes_in_a_row_wait_for_no_gap() {
        startWithoutLoss(NODES);
        writeSteadily(0, 500);
        SimulatedCluster.Node writer = cluster.node(NODES - 1);
        long startNanos = cluster.network().nowNanos();

        for (int number = 0; number < 5; number++) {
            DurableSchedule.add(writer, SET, -1 - number);
            assertThat(flush(writer, Level.ALL).reached()).isEqualTo(NODES);
        }

        assertThat(cluster.network().nowNanos() - startNanos).isLessThan(200 * MILLI);
    }

    @Test
    void a_catch_up_includes_a_write_that_is_still_on_a_member_that_is_no_peer() {
        startWithoutLoss(NODES);
        cluster.receiving =
                (at, message) -> message instanceof ReplicationMessage.Deltas && !at.equals(cluster.node(20))
                        ? new ReplicationMessage.Ack(0)
                        : message;
        IntStream.range(0, NODES).forEach(number -> DurableSchedule.add(cluster.node(number), SET, number));
        SimulatedCluster.Node reader = cluster.node(20);

        reader.replicator.requestCatchUp(cluster.network().nowNanos(), 1, Level.ALL, Duration.ofSeconds(20));

        assertThat(cluster.end(reader).reached()).isEqualTo(NODES);
        assertThat(DurableSchedule.set(reader, SET).size()).isEqualTo(NODES);
    }

    @Test
    void the_record_of_a_busy_key_stays_short() {
        startWithoutLoss(12);
        CrdtStore store = cluster.node(11).store;

        for (int number = 0; number < 3000; number++) {
            for (int element : new int[] {-1, number}) {
                DurableSchedule.add(cluster.node(11), SET, element);
            }
            cluster.runFor(10 * MILLI);
        }

        Shard shard = store.shard(SET.shard());
        shard.forEachReplacement(shard.context(), record -> {
            assertThat(record.replaced().runCount()).isLessThan(500);
            return true;
        });
    }

    @Test
    void a_stopping_member_delivers_its_last_writes_to_all_peers() {
        startWithoutLoss(12);
        writeSteadily(0, 100);
        SimulatedCluster.Node leaver = cluster.node(11);
        DurableSchedule.add(leaver, SET, -1);
        leaver.store.drainDirtyShards(leaver.replicator::onLocalWrite);

        leaver.close();
        cluster.runFor(10 * MILLI);

        assertThat(leaver.replicator.isFullyDrained()).isTrue();
        assertThat(leaver.replicator.areOwnWritesDelivered()).isTrue();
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
        fillLinks();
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
        fillLinks();
        DurableSchedule.add(donor, SET, -1);
        DurableSchedule.add(taker, SET, -2);
        cluster.runFor(50 * MILLI);

        taker.replicator.requestTake(cluster.network().nowNanos(), 1, stock, 1, Duration.ofSeconds(5));
        cluster.runFor(100 * MILLI);

        assertThat(taker.replicator.drainTakeResults(cluster.network().nowNanos()))
                .extracting(TakeResult::status)
                .containsExactly(TakeResult.Status.TAKEN);
    }

    /** Leaves every link in a gap, on a network that keeps the order. */
    private void fillLinks() {
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI, MILLI)));
        writeSteadily(0, 150);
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
        writer.store.drainDirtyShards(writer.replicator::onLocalWrite);
        writer.replicator.requestFlush(cluster.network().nowNanos(), 1, Level.ALL, Duration.ofSeconds(5));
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
        write(fromNumber, toNumber, 50 * MILLI);
    }

    private void write(int fromNumber, int toNumber, long intervalNanos) {
        for (int number = fromNumber; number < toNumber; number++) {
            CrdtStore store = cluster.all().get(number % cluster.all().size()).store;
            byte[] element = DurableSchedule.element(number);
            store.write(SET.shard(), shard -> AWSet.in(shard, SET).added(store.replica(), element));
            cluster.runFor(intervalNanos);
        }
    }

    private long countFrames(Runnable work) {
        long earlier = cluster.sentFrames;
        work.run();
        return cluster.sentFrames - earlier;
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
    void changes_are_routed_around_crashed_members_once_they_are_suspected() {
        startWithoutLoss(NODES);
        List<SimulatedCluster.Node> crashed = cluster.all().subList(0, 7); // The root and all other inner nodes.
        List<SimulatedCluster.Node> survivors = cluster.all().subList(7, NODES);
        crashed.forEach(node -> cluster.network().crash(node.id.address()));
        DurableSchedule.add(cluster.node(NODES - 1), SET, 1);
        cluster.runFor(100 * MILLI);

        survivors.forEach(survivor -> crashed.forEach(node -> survivor.hears(new MembershipEvent.Suspected(node.id))));
        cluster.runFor(400 * MILLI);

        assertThat(survivors).allMatch(node -> DurableSchedule.set(node, SET).size() == 1);
    }

    @Test
    void summaries_bring_changes_past_crashed_members_that_nobody_suspects() {
        startWithoutLoss(NODES);
        cluster.all().subList(0, 7).forEach(node -> cluster.network().crash(node.id.address()));

        DurableSchedule.add(cluster.node(NODES - 1), SET, 1);
        cluster.runFor(30 * SECOND);

        assertThat(cluster.all().subList(7, NODES))
                .allMatch(node -> DurableSchedule.set(node, SET).size() == 1);
    }

    @Test
    void a_member_that_was_wrongly_suspected_gets_what_it_has_missed() {
        startWithoutLoss(NODES);
        SimulatedCluster.Node suspect = cluster.node(1);
        List<SimulatedCluster.Node> others = new ArrayList<>(cluster.all());
        others.remove(suspect);
        cluster.isolate(1);
        others.forEach(node -> node.hears(new MembershipEvent.Suspected(suspect.id)));
        writeSteadily(0, NODES);

        cluster.network().heal();
        others.forEach(node -> node.hears(new MembershipEvent.Trusted(suspect.id)));
        cluster.runFor(3 * SECOND);

        assertThat(cluster.all())
                .allMatch(node -> DurableSchedule.set(node, SET).size() == NODES);
    }

    @Test
    void a_joiner_that_becomes_the_root_withholds_no_write() {
        startWithoutLoss(NODES);
        cluster.sending = (from, message) ->
                message instanceof ReplicationMessage.ShardHashes ? new ReplicationMessage.Ack(0) : message;
        writeSteadily(0, 50);

        cluster.start(-1);
        writeSteadily(50, 150);
        cluster.runFor(2 * SECOND);

        assertThat(cluster.all())
                .allMatch(node -> DurableSchedule.set(node, SET).size() == 150);
    }

    @Test
    @Tag("slow")
    void each_node_stays_consistent_while_the_cluster_shrinks_below_the_relay_threshold() {
        for (int seed = 0; seed < SEEDS; seed++) {
            ReplicationSchedule schedule = new ReplicationSchedule(seed, seed % 2 == 0 ? 11 : NODES);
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

    private void startWithoutLoss(int nodes) {
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI, MILLI)));
        cluster.startTogether(nodes);
        cluster.runFor(15 * SECOND);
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
