package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Level;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the cost of replication and its behavior with new, unresponsive and departed nodes. */
@Tag("extended")
class ReplicationTest {
    private static final Key LARGE = new Key("large", Key.Type.SET);

    private final SplittableRandom random = new SplittableRandom(1);

    private byte[] uuid() {
        return new UUID(random.nextLong(), random.nextLong()).toString().getBytes(StandardCharsets.UTF_8);
    }

    private byte[] add(SimulatedCluster.Node node) {
        byte[] element = uuid();
        add(node, element);
        return element;
    }

    private static void add(SimulatedCluster.Node node, byte[] element) {
        node.store.write(LARGE.shard(), shard -> AWSet.in(shard, LARGE).added(node.store.replica(), element));
    }

    private static void remove(SimulatedCluster.Node node, byte[] element) {
        node.store.write(LARGE.shard(), shard -> AWSet.in(shard, LARGE).removed(node.store.replica(), element));
    }

    private static int size(SimulatedCluster.Node node) {
        return AWSet.in(node.store.shard(LARGE.shard()), LARGE).size();
    }

    @Test
    void without_loss_a_write_is_everywhere_within_two_ticks() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 3);

        cluster.node(0).store.counterSlot(Handles.counter("counter")).add(5);
        cluster.runFor(41 * MILLI);

        assertThat(cluster.areEqual()).isTrue();
        assertThat(cluster.node(2).store.counterSlot(Handles.counter("counter")).value())
                .isEqualTo(5);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {1000, 100_000})
    void an_element_costs_the_same_in_a_small_and_in_a_large_set(int size) {
        SimulatedCluster cluster = new SimulatedCluster(2, CrdtSettings.lan(), 3);
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI, 5 * MILLI)));
        for (int i = 0; i < size; i++) {
            add(cluster.node(0));
        }
        cluster.runFor(20 * SECOND);
        assertThat(cluster.areEqual()).isTrue();
        cluster.sentBytes = 0;

        int additions = 60;
        for (int i = 0; i < additions; i++) {
            add(cluster.node(i % 3));
            cluster.runFor(SECOND);
        }

        assertThat(cluster.areEqual()).isTrue();
        assertThat(cluster.sentBytes / additions)
                .as("bytes an addition, with everything else that was sent in a minute")
                .isLessThanOrEqualTo((150 + 36) * 2);
    }

    @Test
    void a_new_node_gets_everything_once_and_serves_writes_meanwhile() {
        SimulatedCluster cluster = new SimulatedCluster(3, CrdtSettings.lan(), 3);
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI, 5 * MILLI)));
        for (int i = 0; i < 50_000; i++) {
            add(cluster.node(0));
            cluster.node(i % 3)
                    .store
                    .counterSlot(Handles.counter("key" + i % 2000))
                    .add(1);
        }
        cluster.runFor(10 * SECOND);
        cluster.sentBytes = 0;

        SimulatedCluster.Node joined = cluster.start(3);
        joined.store.counterSlot(Handles.counter("key7")).add(100);
        add(joined);
        cluster.runFor(3 * SECOND);

        assertThat(cluster.areEqual()).isTrue();
        assertThat(size(joined)).isEqualTo(50_001);
        assertThat(cluster.node(0).store.counterSlot(Handles.counter("key7")).value())
                .isEqualTo(125);
        assertThat(cluster.sentBytes).as("the elements alone are 1.8 MB").isLessThan(4_000_000);
    }

    @Test
    void an_entry_of_any_size_travels_in_frames_that_fit() {
        SimulatedCluster cluster = new SimulatedCluster(4, CrdtSettings.lan(), 2);

        for (int i = 0; i < 100; i++) {
            // Two or three of these nearly fill a message, and then one more is added to it.
            byte[] large = new byte[CrdtStore.MAX_ELEMENT_BYTES - 40];
            large[0] = (byte) i;
            add(cluster.node(0), large);
        }
        cluster.runFor(2 * SECOND);

        assertThat(size(cluster.node(1))).isEqualTo(100);
    }

    @Test
    void an_unresponsive_neighbor_costs_bounded_memory_and_catches_up_including_removals() {
        CrdtSettings small = CrdtSettings.lan().withBufferBytes(64 << 10);
        SimulatedCluster cluster = new SimulatedCluster(5, small, 3);
        List<byte[]> elements = new ArrayList<>();
        for (int i = 0; i < 3000; i++) {
            elements.add(add(cluster.node(0)));
        }
        cluster.runFor(5 * SECOND);
        cluster.isolate(2);
        for (int i = 0; i < 2500; i++) {
            remove(cluster.node(i % 2), elements.get(i));
            add(cluster.node(i % 2));
            cluster.runFor(4 * MILLI);
        }
        Shard shard = cluster.node(0).store.shard(LARGE.shard());
        assertThat(shard.replacementCount()).isLessThan(1000);
        assertThat(cluster.node(0).replicator.unacknowledgedBytes()).isLessThan(1 << 20);

        cluster.network().heal();
        cluster.runFor(6 * SECOND);

        assertThat(size(cluster.node(2))).isEqualTo(3000);
        assertThat(cluster.areEqual()).isTrue();
    }

    @Test
    void a_few_differing_keys_among_many_are_found_with_little_traffic() {
        SimulatedCluster cluster = new SimulatedCluster(6, CrdtSettings.lan(), 3);
        for (int i = 0; i < 20_000; i++) {
            cluster.node(i % 3).store.counterSlot(Handles.counter("key" + i)).add(1);
        }
        cluster.runFor(10 * SECOND);
        cluster.isolate(2);
        cluster.runFor(SECOND);
        for (int i = 0; i < 10; i++) {
            cluster.node(0).store.counterSlot(Handles.counter("key" + 7 * i)).add(1);
        }
        cluster.runFor(10 * SECOND);
        cluster.network().heal();
        cluster.sentBytes = 0;

        cluster.runFor(2 * SECOND);

        assertThat(cluster.areEqual()).isTrue();
        assertThat(cluster.sentBytes).isLessThan(15_000);
    }

    @Test
    void a_departed_node_is_garbage_collected_without_changing_any_value() {
        SimulatedCluster cluster = new SimulatedCluster(7, CrdtSettings.lan(), 3);
        for (int run = 0; run < 5; run++) {
            cluster.node(2).store.counterSlot(Handles.counter("clicks")).add(10);
            cluster.node(2).topics.topic("room").join("ann", Map.of());
            cluster.runFor(SECOND);
            int expected = 10 * (run + 1);
            cluster.network()
                    .setCheckAfterEachEvent(() -> assertThat(cluster.all().subList(0, 2))
                            .allMatch(node -> node.store
                                            .counterSlot(Handles.counter("clicks"))
                                            .value()
                                    == expected));
            cluster.crash(2);
            cluster.runFor(8 * SECOND);
            cluster.network().setCheckAfterEachEvent(() -> {});
            cluster.start(2);
            cluster.runFor(SECOND);
        }

        Key clicks = new Key("clicks", Key.Type.COUNTER);
        Key room = new Key("room", Key.Type.PRESENCE);
        assertThat(cluster.areEqual()).isTrue();
        for (SimulatedCluster.Node node : cluster.all()) {
            assertThat(node.store.counterSlot(Handles.counter("clicks")).value())
                    .isEqualTo(50);
            assertThat(node.store.shard(clicks.shard()).key(clicks).contents()).isEqualTo(1);
            assertThat(node.store.shard(room.shard()).key(room).isEmpty()).isTrue();
        }
    }

    @Test
    void reset_and_delete_metadata_is_collected_even_if_the_resetting_node_crashes() {
        Key clicks = Handles.counter("clicks");
        for (int number = 0; number < 3; number++) {
            SimulatedCluster cluster = new SimulatedCluster(number, CrdtSettings.lan(), 3);
            cluster.all().forEach(node -> node.store.counterSlot(clicks).add(10));
            cluster.runFor(SECOND);

            cluster.node(number).store.delete(clicks);
            cluster.runFor(100 * MILLI);
            cluster.crash(number);
            cluster.runFor(10 * SECOND);

            assertThat(cluster.all())
                    .allMatch(
                            node -> node.store.shard(clicks.shard()).key(clicks).isEmpty());

            cluster.all().forEach(node -> node.store.counterSlot(clicks).add(1));
            cluster.all().get(0).store.resetCounter(cluster.all().get(0).store.counterSlot(clicks));
            cluster.runFor(10 * SECOND);

            assertThat(cluster.areEqual()).isTrue();
            assertThat(cluster.all())
                    .allMatch(node -> node.store.counterSlot(clicks).value() == 1);
        }
    }

    @Test
    void takeover_metadata_is_collected_even_while_the_counter_is_constantly_updated() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 3);
        Key clicks = Handles.counter("clicks");
        cluster.all().forEach(node -> node.store.counterSlot(clicks).add(10));
        cluster.runFor(SECOND);
        cluster.crash(2);

        for (int step = 0; step < 500; step++) {
            cluster.all().forEach(node -> node.store.counterSlot(clicks).add(1));
            cluster.runFor(20 * MILLI);
        }

        SimulatedCluster.Node first = cluster.node(0);
        PNCounter counter = PNCounter.in(first.store.shard(clicks.shard()), clicks);
        assertThat(counter.value()).isBetween(1000L, 1030L);
        assertThat(replicas(first, clicks)).containsExactlyInAnyOrder(1L, 2L);
        assertThat(counter.unsettled(first.id.uid()).isEmpty()).isTrue();
    }

    /** The joiner delays the collection of the takeover, so that the reset comes in between. */
    @Test
    void a_reset_stays_in_effect_on_a_node_that_misses_the_compaction_of_a_takeover() {
        Key clicks = Handles.counter("clicks");
        for (int millis = 50; millis < 1050; millis += 25) {
            SimulatedCluster cluster = new SimulatedCluster(millis, CrdtSettings.lan(), 0);
            cluster.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI / 2, 2 * MILLI)));
            SimulatedCluster.Node taker = cluster.start(1);
            CrdtStore resetting = cluster.start(2).store;
            CrdtStore departing = cluster.start(3).store;
            cluster.runFor(8 * SECOND);
            departing.counterSlot(clicks).add(1000);
            cluster.runFor(2 * SECOND);
            cluster.crash(3);
            runUntilTakeoverIs(true, cluster, taker, clicks);
            SimulatedCluster.Node joiner = cluster.start(0);
            cluster.runFor(millis * MILLI);
            resetting.resetCounter(resetting.counterSlot(clicks));
            runUntilTakeoverIs(false, cluster, taker, clicks);

            cluster.network().partition(List.of(taker.id.address()), List.of(joiner.id.address()));

            boolean hasSeenReset = false;
            for (int step = 0; step < 500; step++) {
                long value = joiner.store.counterSlot(clicks).value();
                assertThat(hasSeenReset && value != 0)
                        .as("undone after %d ms", millis)
                        .isFalse();
                hasSeenReset |= value == 0;
                cluster.runFor(10 * MILLI);
            }
            assertThat(hasSeenReset).isTrue();
        }
    }

    private static void runUntilTakeoverIs(
            boolean isPresent, SimulatedCluster cluster, SimulatedCluster.Node node, Key key) {
        for (int step = 0;
                PNCounter.in(node.store.shard(key.shard()), key)
                                .unsettled(node.id.uid())
                                .isEmpty()
                        == isPresent;
                step++) {
            assertThat(step).isLessThan(30_000);
            cluster.runFor(MILLI);
        }
    }

    @Test
    void departed_nodes_leave_no_trace_in_a_counter_that_is_reset_without_a_pause() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 3);
        cluster.faults(slow());
        Key clicks = Handles.counter("clicks");
        CrdtStore resetting = cluster.node(1).store;
        cluster.network().schedulePeriodicTimer(cluster.node(1).id.address(), 20 * MILLI, now -> {
            cluster.all().forEach(node -> node.store.counterSlot(clicks).add(1));
            resetting.resetCounter(resetting.counterSlot(clicks));
        });
        for (int run = 0; run < 5; run++) {
            cluster.runFor(4 * SECOND);
            cluster.crash(2);
            cluster.start(2);
        }

        cluster.runFor(12 * SECOND);

        resetting.shard(clicks.shard()).key(clicks).forEach(write -> {
            assertThat(PNCounter.observedBy(write.content()).replicas()).isSubsetOf(1L, 2L, 8L);
            assertThat(PNCounter.isUnsettled(write.content())).isEqualTo(PNCounter.isReset(write.content()));
        });
        assertThat(replicas(cluster.node(1), clicks)).containsOnly(1L, 2L, 8L);
    }

    /** The joiner delays the agreement, so that the first collection finds only the other node's deletion. */
    @ParameterizedTest
    @ValueSource(ints = {1550, 1600, 1850, 2300, 2350, 2400})
    void a_total_that_two_nodes_have_deleted_stays_deleted_while_its_writer_is_cut_off(int millis) {
        SimulatedCluster cluster =
                new SimulatedCluster(millis, CrdtSettings.lan().withFlushInterval(Duration.ofMillis(50)), 3);
        Key clicks = Handles.counter("c");
        Key busy = new Key(SteadyLoad.beside(clicks, "busy").name(), Key.Type.COUNTER);
        IntConsumer addAndDelete = number -> {
            cluster.node(number).store.counterSlot(clicks).add(1);
            cluster.node(number).store.delete(clicks);
        };
        IntConsumer runBusily = duration -> IntStream.range(0, duration / 50).forEach(step -> {
            cluster.node(3).store.counterSlot(busy).add(1);
            cluster.runFor(50 * MILLI);
        });
        cluster.node(2).store.counterSlot(clicks).add(100);
        cluster.runFor(4 * SECOND + millis * 7L % 1000 * MILLI);
        SimulatedCluster.Node joiner = cluster.start(3);
        cluster.network().partition(List.of(cluster.node(0).id.address()), List.of(joiner.id.address()));
        runBusily.accept(1200);
        cluster.network().heal();
        runBusily.accept(millis);

        cluster.isolate(2);
        addAndDelete.accept(0);
        runBusily.accept(100);
        addAndDelete.accept(1);
        for (int round = 0; round < 6; round++) {
            runBusily.accept(900);
            addAndDelete.accept(0);
        }
        cluster.node(2).store.counterSlot(clicks).add(1);
        cluster.network().heal();
        cluster.runFor(12 * SECOND);

        assertThat(cluster.node(0).store.counterSlot(clicks).value()).isEqualTo(1);
    }

    @Test
    void a_departed_node_is_not_taken_over_twice_when_the_first_member_changes() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 0);
        SimulatedCluster.Node first = cluster.start(1);
        SimulatedCluster.Node second = cluster.start(2);
        cluster.start(3).store.counterSlot(Handles.counter("clicks")).add(10);
        cluster.runFor(SECOND);
        cluster.sending = (from, message) -> isWrittenBy(first, message) ? new ReplicationMessage.Ack(0) : message;
        cluster.crash(3);
        cluster.runFor(5 * SECOND);
        Key clicks = new Key("clicks", Key.Type.COUNTER);
        assertThat(replicas(first, clicks))
                .as("it has taken over, and nobody has heard")
                .containsExactly(1L);
        assertThat(replicas(second, clicks)).containsExactly(3L);

        SimulatedCluster.Node newFirst = cluster.start(0);
        cluster.runFor(5 * SECOND);
        cluster.sending = (from, message) -> message;
        cluster.runFor(5 * SECOND);

        assertThat(cluster.areEqual()).isTrue();
        assertThat(newFirst.store.counterSlot(Handles.counter("clicks")).value())
                .isEqualTo(10);
    }

    private static boolean isWrittenBy(SimulatedCluster.Node node, ReplicationMessage message) {
        return message instanceof ReplicationMessage.Deltas deltas
                && deltas.parts().stream()
                        .flatMap(shardDelta -> shardDelta.delta().writes().stream())
                        .anyMatch(write -> write.replica() == node.id.uid());
    }

    private static List<Long> replicas(SimulatedCluster.Node node, Key key) {
        List<Long> replicas = new ArrayList<>();
        node.store.shard(key.shard()).key(key).forEach(write -> replicas.add(write.replica()));
        return replicas;
    }

    @Test
    void a_closing_node_is_drained_once_all_have_acknowledged_despite_message_loss() {
        for (int seed = 0; seed < 50; seed++) {
            SimulatedCluster cluster = new SimulatedCluster(seed, CrdtSettings.lan(), 3);
            cluster.faults(LinkFaults.quiet().withLoss(0.2).withDelay(Delay.between(MILLI, 5 * MILLI)));
            for (int i = 0; i < 60; i++) {
                byte[] large = new byte[50_000];
                large[0] = (byte) i;
                add(cluster.node(0), large);
            }

            cluster.node(0).close();
            assertThat(cluster.node(0).replicator.isFullyDrained()).isFalse();
            for (int step = 0; step < 5000 && !cluster.node(0).replicator.isFullyDrained(); step++) {
                cluster.runFor(20 * MILLI);
            }

            assertThat(size(cluster.node(1))).as("seed %d", seed).isEqualTo(60);
            assertThat(size(cluster.node(2))).as("seed %d", seed).isEqualTo(60);
        }
    }

    @Test
    void a_lost_batch_is_resent_while_later_writes_keep_arriving() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 2);
        String writer = cluster.node(0).id.address();
        String reader = cluster.node(1).id.address();
        cluster.runFor(4 * SECOND);
        cluster.network().schedulePeriodicTimer(writer, 50 * MILLI, now -> add(cluster.node(0)));
        cluster.runFor(SECOND);
        cluster.network().cut(writer, reader);
        cluster.runFor(100 * MILLI);
        cluster.network().heal();

        cluster.runFor(900 * MILLI);

        assertThat(size(cluster.node(1))).isGreaterThanOrEqualTo(size(cluster.node(0)) - 1);
    }

    @Test
    void a_node_without_neighbors_is_drained_immediately() {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 1);
        add(cluster.node(0));

        cluster.node(0).close();

        assertThat(cluster.node(0).replicator.isFullyDrained()).isTrue();
    }

    @Test
    void a_flush_completes_when_enough_members_have_all_writes() {
        SimulatedCluster cluster = new SimulatedCluster(8, CrdtSettings.lan(), 5);
        cluster.faults(LinkFaults.quiet().withLoss(0.3).withDelay(Delay.between(MILLI, 50 * MILLI)));
        SimulatedCluster.Node writer = cluster.node(0);
        cluster.runFor(SECOND);
        for (Level level : List.of(Level.LOCAL, Level.MAJORITY, Level.atLeast(4), Level.ALL)) {
            byte[] element = add(writer);
            writer.tick(cluster.network().nowNanos());
            writer.replicator.requestFlush(cluster.network().nowNanos(), 1, level, Duration.ofSeconds(30));

            WaitOutcome outcome = cluster.end(writer);

            assertThat(outcome.needed()).isEqualTo(level.needed(5));
            assertThat(outcome.reached()).isEqualTo(outcome.needed());
            assertThat(cluster.all().stream()
                            .filter(node -> AWSet.in(node.store.shard(LARGE.shard()), LARGE)
                                    .contains(element)))
                    .hasSizeGreaterThanOrEqualTo(outcome.needed());
        }
    }

    @Test
    @Tag("slow")
    void a_new_node_catches_up_while_the_others_keep_writing() {
        for (int seed = 0; seed < 50; seed++) {
            SimulatedCluster cluster = new SimulatedCluster(seed, CrdtSettings.lan(), 3);
            cluster.faults(LinkFaults.quiet().withLoss(0.1).withDelay(Delay.between(MILLI, 20 * MILLI)));
            for (int i = 0; i < 60; i++) {
                byte[] large = new byte[50_000];
                large[0] = (byte) i;
                add(cluster.node(i % 2), large);
            }
            cluster.runFor(10 * SECOND);
            SimulatedCluster.Node writer = cluster.node(0);
            cluster.network().schedulePeriodicTimer(writer.id.address(), 100 * MILLI, now -> add(writer));
            SimulatedCluster.Node added = cluster.start(3);
            cluster.start(4);

            added.replicator.requestCatchUp(cluster.network().nowNanos(), 1, Level.MAJORITY, Duration.ofSeconds(20));
            WaitOutcome outcome = cluster.end(added);

            assertThat(outcome.reached()).as("seed %d", seed).isEqualTo(3);
            assertThat(size(added)).as("seed %d", seed).isGreaterThanOrEqualTo(60);
        }
    }

    @Test
    void a_write_flushed_to_a_majority_is_read_from_any_majority() {
        for (int seed = 0; seed < 100; seed++) {
            SimulatedCluster cluster = new SimulatedCluster(seed, CrdtSettings.lan(), 5);
            cluster.faults(LinkFaults.quiet().withLoss(0.3).withDelay(Delay.between(MILLI, 50 * MILLI)));
            SimulatedCluster.Node writer = cluster.node(0);
            SimulatedCluster.Node reader = cluster.node(1);
            byte[] element = add(writer);
            writer.tick(0);
            writer.replicator.requestFlush(0, 1, Level.MAJORITY, Duration.ofSeconds(30));
            assertThat(cluster.end(writer).reached()).isEqualTo(3);
            cluster.network().cut(writer.id.address(), reader.id.address());

            reader.replicator.requestRead(
                    cluster.network().nowNanos(), 1, Level.MAJORITY, Duration.ofSeconds(30), LARGE.shard());
            WaitOutcome outcome = cluster.end(reader);

            assertThat(outcome.reached()).as("seed %d", seed).isEqualTo(3);
            assertThat(AWSet.in(reader.store.shard(LARGE.shard()), LARGE).contains(element))
                    .as("seed %d", seed)
                    .isTrue();
        }
    }

    @Test
    void a_read_repairs_a_stale_member_even_if_its_reply_is_late() {
        SimulatedCluster cluster = new SimulatedCluster(3, CrdtSettings.lan(), 4);
        cluster.runFor(4 * SECOND);
        SimulatedCluster.Node stale = cluster.node(1);
        SimulatedCluster.Node reader = cluster.node(2);
        cluster.network().cut(cluster.node(0).id.address(), stale.id.address());
        cluster.network().setFaults(stale.id.address(), reader.id.address(), slow());
        byte[] element = add(cluster.node(0));
        cluster.runFor(60 * MILLI);
        assertThat(List.of(size(stale), size(reader))).containsExactly(0, 1);

        reader.replicator.requestRead(
                cluster.network().nowNanos(), 1, Level.MAJORITY, Duration.ofSeconds(1), LARGE.shard());
        reader.tick(cluster.network().nowNanos());
        assertThat(cluster.end(reader).reached()).isEqualTo(3);
        assertThat(size(stale)).as("when the read has ended").isZero();
        cluster.runFor(70 * MILLI);

        assertThat(AWSet.in(stale.store.shard(LARGE.shard()), LARGE).contains(element))
                .isTrue();
    }

    private static LinkFaults slow() {
        return LinkFaults.quiet().withDelay(Delay.between(50 * MILLI, 50 * MILLI));
    }

    @Test
    void a_read_costs_one_query_and_reply_per_member_and_no_data_if_none_is_stale() {
        SimulatedCluster cluster = new SimulatedCluster(3, CrdtSettings.lan(), 3);
        add(cluster.node(0));
        cluster.runFor(4 * SECOND);
        List<ReplicationMessage> sent = new ArrayList<>();
        cluster.sending = (from, message) -> {
            sent.add(message);
            return message;
        };

        cluster.node(1).replicator.requestRead(cluster.network().nowNanos(), 1, Level.LOCAL, Duration.ofSeconds(1), 0);
        cluster.node(1).tick(cluster.network().nowNanos());
        cluster.end(cluster.node(1));
        cluster.node(1)
                .replicator
                .requestRead(cluster.network().nowNanos(), 2, Level.ALL, Duration.ofSeconds(1), LARGE.shard());
        assertThat(cluster.end(cluster.node(1)).reached()).isEqualTo(3);
        cluster.runFor(100 * MILLI);

        sent.removeIf(message -> message instanceof ReplicationMessage.Summary);
        assertThat(sent)
                .hasSize(4)
                .allMatch(message -> message instanceof ReplicationMessage.ContextQuery
                        || message instanceof ReplicationMessage.ContextReply);
    }

    @Test
    void an_unreachable_level_fails_on_timeout_or_immediately() {
        SimulatedCluster cluster = new SimulatedCluster(9, CrdtSettings.lan(), 3);
        SimulatedCluster.Node node = cluster.node(0);
        cluster.isolate(0);
        add(node);
        node.tick(0);

        node.replicator.requestFlush(0, 1, Level.atLeast(4), Duration.ofSeconds(2));
        assertThat(node.replicator.drainOutcomes(0)).containsExactly(new WaitOutcome(1, 1, 4, true));
        node.replicator.requestFlush(0, 2, Level.MAJORITY, Duration.ofSeconds(2));
        node.replicator.requestRead(0, 3, Level.ALL, Duration.ofSeconds(2), 0);

        cluster.runFor(2 * SECOND - 1);
        assertThat(node.replicator.drainOutcomes(cluster.network().nowNanos())).isEmpty();
        cluster.runFor(1);
        assertThat(node.replicator.drainOutcomes(cluster.network().nowNanos()))
                .containsExactly(new WaitOutcome(2, 1, 2, false), new WaitOutcome(3, 1, 3, false));
    }
}
