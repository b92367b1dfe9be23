package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.DurableSchedule.SET;
import static dev.muster.crdt.replication.DurableSchedule.add;
import static dev.muster.crdt.replication.DurableSchedule.remove;
import static dev.muster.crdt.replication.DurableSchedule.set;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.crdt.AWSet;
import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Fingerprint;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.ShardHandOver;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.causal.WriteHistory;
import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.handover.HandOver;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HiddenKeys;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the cases that {@link HandOverSchedule} does not reach. */
@Tag("extended")
class HandOverTest {
    private static final Key STOCK = new Key("stock", Key.Type.BOUNDED_COUNTER);

    private SimulatedCluster cluster =
            new SimulatedCluster(1, CrdtSettings.lan().withBufferBytes(64 << 10), 3);

    private HandOver stop(int number) {
        SimulatedCluster.Node node = cluster.node(number);
        cluster.crash(number);
        cluster.network().heal();
        cluster.runFor(10 * SECOND);
        return new HandOver(
                node.id.uid(), 1, DurableKeyPrefixes.parse("keys", List.of("kept")), node.store.collectHandOver());
    }

    private void deliver(HandOver handOver) {
        SimulatedCluster.Node poster = cluster.all().get(0);
        HandOver.fromChunks(handOver.toChunks(), Assertions::fail).get(0).post(poster.store, poster.id.uid());
        cluster.runFor(10 * SECOND);
        assertThat(cluster.areEqual()).isTrue();
    }

    @Test
    void a_hand_over_in_format_1_is_read_and_its_chunk_is_removed_although_it_is_now_encoded_differently() {
        byte[] whole = new FrameWriter(1)
                .writeFixed64(77)
                .writeFixed64(1)
                .writeVarint(0)
                .writeVarint(0)
                .toBytes();
        byte[] chunk = new FrameWriter(1)
                .writeFixed64(Fingerprint.of(whole))
                .writeVarint(1)
                .writeVarint(0)
                .writeBytes(whole)
                .toBytes();
        CrdtStore store = cluster.node(0).store;
        Key posted = HiddenKeys.HAND_OVERS;

        store.write(posted.shard(), shard -> AWSet.in(shard, posted).added(store.replica(), chunk));
        cluster.runFor(10 * SECOND);

        assertThat(HandOver.fromChunks(List.of(chunk), Assertions::fail))
                .containsExactly(new HandOver(77, 1, DurableKeyPrefixes.NONE, new TreeMap<>()));
        assertThat(AWSet.in(store.shard(posted.shard()), posted).size()).isZero();
    }

    @Test
    void a_hand_over_that_is_passed_on_keeps_an_unknown_extension() {
        Extensions unknown = Extensions.of(Extension.optional(9, out -> out.writeString("new")));
        HandOver stored = new HandOver(77, 1, DurableKeyPrefixes.NONE, new TreeMap<>(), unknown);

        HandOver read = HandOver.fromChunks(stored.toChunks(), Assertions::fail).get(0);

        assertThat(read.durablePart(DurableKeyPrefixes.NONE).extensions()).isEqualTo(unknown);
    }

    @Test
    void removals_count_although_their_records_have_overflowed_the_buffer() {
        IntStream.range(0, 30_000).forEach(number -> add(cluster.node(0), SET, number));
        cluster.runFor(5 * SECOND);
        cluster.isolate(2);
        IntStream.range(0, 15_000).forEach(number -> remove(cluster.node(2), 2 * number));
        IntStream.range(30_000, 45_000).forEach(number -> add(cluster.node(2), SET, number));
        cluster.runFor(5 * SECOND);
        assertThat(cluster.node(2).store.shard(SET.shard()).replacementCount()).isZero();

        deliver(stop(2));

        assertThat(set(cluster.node(1), SET).size()).isEqualTo(30_000);
        assertThat(set(cluster.node(1), SET).contains(DurableSchedule.element(2)))
                .isFalse();
    }

    @Test
    void more_additions_than_the_history_holds_count_after_a_takeover() {
        CrdtStore store = cluster.node(2).store;
        store.update(STOCK.shard(), shard -> BoundedCounter.in(shard, STOCK).opened(store.replica()));
        cluster.runFor(5 * SECOND);
        cluster.isolate(2);
        IntStream.range(0, 10_000)
                .forEach(count -> store.update(
                        STOCK.shard(), shard -> BoundedCounter.in(shard, STOCK).added(store.replica(), 1)));

        deliver(stop(2));

        assertThat(BoundedCounter.in(cluster.node(0).store.shard(STOCK.shard()), STOCK)
                        .rights(cluster.node(0).id.uid()))
                .isEqualTo(10_000);
    }

    @Test
    void a_later_cluster_gets_the_durable_writes_that_the_log_has_missed() {
        cluster = DurableSchedule.cluster(1, 1);
        cluster.node(0).store.counterSlot(DurableSchedule.COUNTER).add(5);
        add(cluster.node(0), SET, 1);
        cluster.runFor(5 * SECOND);
        cluster.log.failures = 1;
        cluster.node(0).store.counterSlot(DurableSchedule.COUNTER).add(2);
        add(cluster.node(0), SET, 2);
        add(cluster.node(0), DurableSchedule.PASSING, 2);
        cluster.runFor(5 * SECOND);
        HandOver handOver = stop(0).durablePart(DurableKeyPrefixes.NONE);
        cluster.log.failures = 0;
        SimulatedCluster.Node next = cluster.start(1);

        deliver(handOver);

        assertThat(next.store.counterSlot(DurableSchedule.COUNTER).value()).isEqualTo(7);
        assertThat(set(next, SET).size()).isEqualTo(2);
        assertThat(set(next, DurableSchedule.PASSING).size()).isZero();
    }

    @Test
    void a_counter_that_was_deleted_during_a_store_outage_stays_deleted_in_a_later_cluster() {
        cluster = DurableSchedule.cluster(1, 1);
        cluster.node(0).store.counterSlot(DurableSchedule.COUNTER).add(100);
        cluster.runFor(5 * SECOND);
        cluster.log.failures = 1;
        cluster.node(0).store.delete(DurableSchedule.COUNTER);
        cluster.runFor(5 * SECOND);
        HandOver handOver = stop(0).durablePart(DurableKeyPrefixes.NONE);

        cluster.log.failures = 0;
        SimulatedCluster.Node next = cluster.start(1);
        deliver(handOver);

        assertThat(next.store.counterSlot(DurableSchedule.COUNTER).value()).isZero();
    }

    /** Node 0 writes the log. Its later addition must not be combined with a part of the deleted value. */
    @ParameterizedTest
    @CsvSource({"0, true", "0, false", "1, true", "1, false", "2, true", "2, false"})
    void a_full_stop_during_a_store_outage_keeps_the_writes_of_every_member(int deleter, boolean stopsWriterFirst) {
        startDurableCluster(1);
        cluster.node(0).store.counterSlot(DurableSchedule.COUNTER).add(60);
        cluster.node(1).store.counterSlot(DurableSchedule.COUNTER).add(40);
        add(cluster.node(0), SET, 1);
        cluster.runFor(10 * SECOND);
        cluster.log.failures = 1;
        cluster.node(deleter).store.delete(DurableSchedule.COUNTER);
        remove(cluster.node(deleter), 1);
        add(cluster.node(deleter), SET, 2);
        cluster.runFor(30 * SECOND);
        cluster.node(0).store.counterSlot(DurableSchedule.COUNTER).add(3);
        cluster.runFor(30 * SECOND);
        List<HandOver> handOvers = (stopsWriterFirst ? Stream.of(0, 1, 2) : Stream.of(2, 1, 0))
                .map(number -> stop(number).durablePart(DurableKeyPrefixes.NONE))
                .toList();

        cluster.log.failures = 0;
        SimulatedCluster.Node next = cluster.start(3);
        handOvers.forEach(this::deliver);

        assertThat(next.store.counterSlot(DurableSchedule.COUNTER).value()).isEqualTo(3);
        assertThat(set(next, SET).size()).isEqualTo(1);
        assertThat(set(next, SET).contains(DurableSchedule.element(2))).isTrue();
    }

    @Test
    void a_later_cluster_has_the_values_that_the_members_agreed_on_during_a_store_outage() {
        for (int seed = 0; seed < Seeds.share(25); seed++) {
            Random random = new Random(seed);
            startDurableCluster(seed);
            writeAtRandom(random);
            cluster.log.failures = 1;
            writeAtRandom(random);
            cluster.runFor(5 * SECOND);
            List<Object> agreed = durableValuesOn(cluster.node(0));
            List<Integer> order = new ArrayList<>(List.of(0, 1, 2));
            Collections.shuffle(order, random);
            List<HandOver> handOvers = new ArrayList<>();
            order.forEach(number -> handOvers.add(stop(number).durablePart(DurableKeyPrefixes.NONE)));
            Collections.shuffle(handOvers, random);

            cluster.log.failures = 0;
            SimulatedCluster.Node next = cluster.start(3);
            handOvers.forEach(this::deliver);

            assertThat(durableValuesOn(next)).as("seed %d", seed).isEqualTo(agreed);
        }
    }

    /** Starts three nodes that delay takeovers as real ones do. */
    private void startDurableCluster(int seed) {
        cluster = DurableSchedule.cluster(seed, 0);
        cluster.limits = ReplicationLimits.of(CrdtSettings.lan());
        IntStream.range(0, 3).forEach(cluster::start);
    }

    private void writeAtRandom(Random random) {
        for (int count = random.nextInt(12); count >= 0; count--) {
            SimulatedCluster.Node node = cluster.node(random.nextInt(3));
            switch (random.nextInt(8)) {
                case 0 -> node.store.delete(DurableSchedule.COUNTER);
                case 1 -> node.store.resetCounter(node.store.counterSlot(DurableSchedule.COUNTER));
                case 2, 3 -> add(node, SET, random.nextInt(3));
                case 4 -> remove(node, random.nextInt(3));
                default -> node.store.counterSlot(DurableSchedule.COUNTER).add(1 + random.nextInt(1000));
            }
            cluster.runFor(SECOND * random.nextInt(3) * random.nextInt(3));
        }
    }

    private static List<Object> durableValuesOn(SimulatedCluster.Node node) {
        return List.of(
                node.store.counterSlot(DurableSchedule.COUNTER).value(),
                IntStream.range(0, 3)
                        .filter(number -> set(node, SET).contains(DurableSchedule.element(number)))
                        .boxed()
                        .toList());
    }

    @Test
    void a_member_neither_asks_about_its_writes_nor_hands_them_over_once_the_log_has_them() {
        cluster = DurableSchedule.cluster(1, 3);
        add(cluster.node(1), SET, 1);
        add(cluster.node(1), DurableSchedule.PASSING, 1);
        cluster.runFor(10 * SECOND);

        cluster.receiving = (at, message) -> {
            assertThat(message).isNotInstanceOf(ReplicationMessage.StoredQuery.class);
            return message;
        };
        cluster.runFor(10 * SECOND);

        assertThat(cluster.node(1).store.collectHandOver()).isEmpty();
    }

    @Test
    void a_joining_node_catches_up_while_a_counter_is_written_without_a_pause() {
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(SECOND / 20, SECOND / 19)));
        SimulatedCluster.Node writer = cluster.node(0);
        cluster.network()
                .schedulePeriodicTimer(
                        writer.id.address(),
                        SECOND / 100,
                        nowNanos -> writer.store
                                .counterSlot(DurableSchedule.COUNTER)
                                .add(1));
        cluster.runFor(5 * SECOND);
        cluster.crash(1);
        cluster.crash(2);
        cluster.runFor(5 * SECOND);
        SimulatedCluster.Node joiner = cluster.start(3);

        joiner.replicator.requestTransfer(
                cluster.network().nowNanos(), 1, DataTransfers.Goal.RECEIVED, Duration.ofSeconds(10));

        assertThat(cluster.end(joiner).reached()).isEqualTo(1);
    }

    @Test
    void every_shard_gets_its_turn_while_writes_outpace_the_network() {
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(SECOND / 4, SECOND / 3)));
        SimulatedCluster.Node writer = cluster.node(0);
        List<Key> keys = IntStream.range(0, 1000)
                .mapToObj(number -> new Key("busy-" + number, Key.Type.SET))
                .toList();
        byte[] content = new byte[2000];
        cluster.network()
                .schedulePeriodicTimer(
                        writer.id.address(),
                        SECOND / 4,
                        nowNanos -> keys.forEach(key -> writer.store.update(
                                key.shard(),
                                shard -> shard.written(
                                        writer.id.uid(),
                                        key,
                                        content,
                                        shard.key(key).dots()))));

        cluster.runFor(20 * SECOND);

        assertThat(keys)
                .allMatch(key ->
                        !cluster.node(1).store.shard(key.shard()).key(key).isEmpty());
    }

    @Test
    void a_joining_node_is_not_satisfied_by_another_that_has_no_data_either() {
        cluster = new SimulatedCluster(1, CrdtSettings.lan(), 1);
        add(cluster.node(0), SET, 1);
        cluster.runFor(5 * SECOND);
        List.of(1, 2).forEach(cluster::start);
        cluster.isolate(0);
        for (DataTransfers.Goal goal : DataTransfers.Goal.values()) {
            SimulatedCluster.Node asker = cluster.node(goal == DataTransfers.Goal.RECEIVED ? 1 : 0);
            asker.replicator.requestTransfer(cluster.network().nowNanos(), 1, goal, Duration.ofSeconds(5));
            assertThat(cluster.end(asker)).matches(outcome -> outcome.reached() < outcome.needed());
        }

        cluster.network().heal();
        cluster.node(0)
                .replicator
                .requestTransfer(
                        cluster.network().nowNanos(), 2, DataTransfers.Goal.HELD_BY_ALL, Duration.ofSeconds(20));

        assertThat(cluster.end(cluster.node(0)).reached()).isEqualTo(2);
        assertThat(set(cluster.node(2), SET).size()).isEqualTo(1);
    }

    static Stream<Named<List<Write>>> invalidHistories() {
        Delta total = PNCounter.in(Shard.EMPTY, DurableSchedule.COUNTER).totalled(1, 5);
        Shard shard = Shard.EMPTY.join(total).shard();
        Write first = total.writes().get(0);
        Write reset = PNCounter.in(shard, first.key()).reset(1).writes().get(0);
        Write account = BoundedCounter.in(shard, STOCK).added(1, 5).writes().get(0);
        return Stream.of(
                Named.of("no versions", List.of()),
                Named.of("a reset", List.of(first, reset)),
                Named.of("two keys", List.of(first, account)),
                Named.of(
                        "a set",
                        shard.written(1, SET, new byte[0], CausalContext.EMPTY).writes()));
    }

    @ParameterizedTest
    @MethodSource("invalidHistories")
    void a_hand_over_with_an_invalid_counter_history_is_unreadable(List<Write> writes) {
        WriteHistory history = new WriteHistory(writes.stream()
                .map(write -> new WriteHistory.Version(write, WriteHistory.Origin.WRITTEN))
                .toList());
        ShardHandOver part =
                new ShardHandOver(CausalContext.of(1, 1, 2), Delta.EMPTY, CausalContext.EMPTY, List.of(history));
        HandOver handOver = new HandOver(1, 1, DurableKeyPrefixes.NONE, new TreeMap<>(Map.of(0, part)));
        List<String> problems = new ArrayList<>();

        assertThat(HandOver.fromChunks(handOver.toChunks(), problems::add)).isEmpty();
        assertThat(problems).hasSize(1);
    }

    @Test
    void values_that_expired_while_their_writer_was_cut_off_expire_again_after_the_hand_over() {
        HandOver handOver = writeWhileTheKeysExpire();

        deliver(handOver);
        assertThat(cluster.node(1).store.counterSlot(DurableSchedule.COUNTER).value())
                .isEqualTo(2);
        assertThat(set(cluster.node(1), SET).size()).isEqualTo(1);
        cluster.runFor(20 * SECOND);

        assertThat(cluster.node(1).store.counterSlot(DurableSchedule.COUNTER).value())
                .isZero();
        assertThat(set(cluster.node(1), SET).size()).isZero();
    }

    @Test
    void a_hand_over_does_not_make_a_key_expire_that_was_created_again_without_a_time_to_live() {
        HandOver handOver = writeWhileTheKeysExpire();
        add(cluster.node(1), SET, 3);

        deliver(handOver);
        cluster.runFor(40 * SECOND);

        assertThat(set(cluster.node(1), SET).size()).isEqualTo(2);
    }

    @Test
    void a_hand_over_keeps_a_time_to_live_that_was_set_meanwhile() {
        HandOver handOver = writeWhileTheKeysExpire();
        cluster.node(1).store.setTimeToLive(SET, 0);

        deliver(handOver);
        cluster.runFor(40 * SECOND);

        assertThat(set(cluster.node(1), SET).size()).isEqualTo(1);
    }

    @Test
    void a_hand_over_does_not_count_the_times_to_live_that_it_only_repeats() {
        assertThat(writeWhileTheKeysExpire().writeCount()).isEqualTo(2);
    }

    /** Returns a hand-over with a write to a counter and one to a set, which have both expired after 20 seconds. */
    private HandOver writeWhileTheKeysExpire() {
        List<Key> keys = List.of(DurableSchedule.COUNTER, SET);
        cluster.node(2).store.counterSlot(DurableSchedule.COUNTER).add(5);
        cluster.node(2).store.setTimeToLive(DurableSchedule.COUNTER, 20_000);
        add(cluster.node(0), SET, 1);
        cluster.node(0).store.setTimeToLive(SET, 20_000);
        cluster.runFor(10 * SECOND);
        cluster.isolate(2);
        cluster.node(2).store.counterSlot(DurableSchedule.COUNTER).add(2);
        add(cluster.node(2), SET, 2);
        HandOver handOver = stop(2);
        cluster.runFor(30 * SECOND);
        assertThat(keys)
                .allMatch(key -> cluster.node(1)
                        .store
                        .shard(key.shard())
                        .key(HiddenKeys.timeToLive(key.name()))
                        .isEmpty());
        return handOver;
    }
}
