package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.DurableSchedule.COUNTER;
import static dev.muster.crdt.replication.DurableSchedule.PASSING;
import static dev.muster.crdt.replication.DurableSchedule.SET;
import static dev.muster.crdt.replication.DurableSchedule.add;
import static dev.muster.crdt.replication.DurableSchedule.element;
import static dev.muster.crdt.replication.DurableSchedule.remove;
import static dev.muster.crdt.replication.DurableSchedule.set;
import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.build.Seeds;
import dev.muster.crdt.AWSet;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests durable keys in a simulated cluster. */
@Tag("extended")
class DurabilityTest {
    private static final int SEEDS = Integer.getInteger("muster.crdt.seeds", Seeds.share(18));

    private final SimulatedCluster cluster = DurableSchedule.cluster(1, 3);
    private long flushes;

    @Test
    void flushed_writes_survive_any_failure_and_count_exactly_once() {
        IntStream.range(0, SEEDS).forEach(seed -> new DurableSchedule(seed).run());
    }

    enum Bug {
        NO_FENCE,
        A_FLUSH_DOES_NOT_WAIT,
        ONLY_THE_SNAPSHOT_IS_READ,
        THE_WRITER_DOES_NOT_READ
    }

    @ParameterizedTest
    @Tag("slow")
    @EnumSource
    void the_simulation_detects_a_deliberately_broken_protocol(Bug bug) {
        assertThatThrownBy(() -> IntStream.range(0, 200).forEach(seed -> {
                    DurableSchedule schedule = new DurableSchedule(seed);
                    plant(bug, schedule.cluster);
                    schedule.run();
                }))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("call");
    }

    private static void plant(Bug bug, SimulatedCluster cluster) {
        switch (bug) {
            case NO_FENCE -> cluster.log.isFenced = false;
            case A_FLUSH_DOES_NOT_WAIT ->
                cluster.sending = (from, message) -> message instanceof ReplicationMessage.PersistRequest persistRequest
                        ? new ReplicationMessage.PersistRequest(
                                persistRequest.requestId(), Collections.nCopies(Key.SHARDS, 0L))
                        : message;
            case ONLY_THE_SNAPSHOT_IS_READ -> cluster.log.reading = all -> all.subList(0, Math.min(1, all.size()));
            case THE_WRITER_DOES_NOT_READ -> cluster.log.reading = all -> List.of();
        }
    }

    @Test
    void a_backup_restored_under_a_running_cluster_resurrects_nothing_and_is_updated() {
        add(cluster.node(0), SET, 1);
        cluster.node(0).store.counterSlot(COUNTER).add(5);
        assertThat(isFlushed(0)).isTrue();
        List<byte[]> backup = List.copyOf(cluster.log.records);
        remove(restartAll(), 1);
        cluster.runFor(10 * SECOND);

        cluster.log.restore(backup);
        cluster.crash(0);
        cluster.start(0);
        cluster.network()
                .setCheckAfterEachEvent(() -> assertThat(cluster.all())
                        .allMatch(node -> set(node, SET).size() == 0
                                && node.store.counterSlot(COUNTER).value() <= 5));
        cluster.runFor(10 * SECOND);

        assertThat(restartAll().store.counterSlot(COUNTER).value()).isEqualTo(5);
    }

    @Test
    void the_stored_size_of_a_change_is_independent_of_set_size_and_non_durable_keys() {
        for (int number = 0; number < 20_000; number++) {
            add(cluster.node(1), SET, number);
            add(cluster.node(1), PASSING, number);
        }
        assertThat(isFlushed(1)).isTrue();
        long before = cluster.log.writtenBytes;

        add(cluster.node(1), PASSING, -1);
        cluster.runFor(SECOND);
        assertThat(cluster.log.writtenBytes).isEqualTo(before);
        add(cluster.node(1), SET, -1);
        cluster.runFor(SECOND);
        assertThat(cluster.log.writtenBytes - before).isBetween(1L, 64L);

        SimulatedCluster.Node next = restartAll();
        assertThat(set(next, SET).size()).isEqualTo(20_001);
        assertThat(set(next, PASSING).size()).isZero();
        assertThat(next.store.shard(SET.shard()).context().runCount()).isEqualTo(1);
    }

    @Test
    void the_log_does_not_grow_with_the_history() {
        SimulatedCluster.Node node = cluster.node(0);
        for (int count = 0; count < 100; count++) {
            node.store.write(
                    SET.shard(),
                    shard -> AWSet.in(shard, SET).added(node.id.uid(), new byte[CrdtStore.MAX_ELEMENT_BYTES]));
            assertThat(isFlushed(0)).isTrue();
            assertThat(cluster.log.records).hasSizeLessThan(20);
        }
    }

    @Test
    void an_incomplete_commit_is_ignored() {
        add(cluster.node(0), SET, -1);
        assertThat(isFlushed(0)).isTrue();
        remove(cluster.node(0), -1);
        IntStream.range(0, 10_000).forEach(number -> add(cluster.node(0), SET, number));
        assertThat(isFlushed(0)).isTrue();

        cluster.log.records.remove(cluster.log.records.size() - 1);

        AWSet found = set(restartAll(), SET);
        assertThat(found.size()).isEqualTo(1);
        assertThat(found.contains(element(-1))).isTrue();
    }

    @Test
    void a_flush_fails_while_the_store_is_down_and_the_write_is_stored_later() {
        cluster.runFor(5 * SECOND);
        cluster.log.failures = 1;
        add(cluster.node(1), SET, 1);

        assertThat(isFlushed(1)).isFalse();
        assertThat(cluster.areEqual()).isTrue();
        cluster.log.failures = 0;
        cluster.runFor(10 * SECOND);

        assertThat(set(restartAll(), SET).size()).isEqualTo(1);
    }

    @Test
    void a_prefix_of_any_member_covers_earlier_writes_and_outlives_that_member() {
        add(cluster.node(1), SET, 1);
        add(cluster.node(1), PASSING, 1);
        assertThat(isFlushed(1)).isTrue();

        cluster.capabilities = MemberCapabilities.fromRoles(Crdts.roles(List.of("pass*")));
        cluster.start(3);
        assertThat(isFlushed(3)).isTrue();
        cluster.crash(3);
        restartAll();

        SimulatedCluster.Node next = restartAll();
        assertThat(List.of(set(next, SET).size(), set(next, PASSING).size())).containsExactly(1, 1);
    }

    @Test
    void non_durable_members_get_no_new_message_types_and_never_count_twice_as_survivors() {
        MemberCapabilities storing = cluster.capabilities;
        cluster.capabilities = MemberCapabilities.fromRoles(List.of());
        for (int number = 0; number < 2; number++) {
            cluster.crash(number);
            cluster.start(number);
        }
        cluster.receiving = (at, message) -> {
            assertThat(message)
                    .isNotInstanceOfAny(ReplicationMessage.PersistRequest.class, ReplicationMessage.PersistAck.class);
            return message;
        };
        cluster.node(0).store.counterSlot(COUNTER).add(100);
        cluster.node(2).store.counterSlot(COUNTER).add(10);
        assertThat(isFlushed(2)).isTrue();

        cluster.isolate(2);
        cluster.node(2).store.counterSlot(COUNTER).add(1);
        assertThat(isFlushed(2)).isFalse();
        cluster.crash(2);
        cluster.network().heal();
        cluster.runFor(10 * SECOND);
        cluster.capabilities = storing;
        cluster.start(2);
        cluster.runFor(10 * SECOND);

        assertThat(restartAll().store.counterSlot(COUNTER).value()).isEqualTo(110);
    }

    @Test
    void a_flush_fails_immediately_when_too_many_are_waiting() {
        Replicator replicator = cluster.node(1).replicator;

        IntStream.rangeClosed(0, DurableFlushes.MAX_WAITING_FLUSHES)
                .forEach(number -> replicator.requestFlush(0, number, Level.STORED, Duration.ofDays(1)));

        assertThat(replicator.drainOutcomes(0))
                .containsExactly(new WaitOutcome(DurableFlushes.MAX_WAITING_FLUSHES, 0, 1, false));
    }

    private boolean isFlushed(int number) {
        SimulatedCluster.Node node = cluster.node(number);
        node.store.drainDirtyShards(node.replicator::onLocalWrite);
        node.replicator.requestFlush(cluster.network().nowNanos(), ++flushes, Level.STORED, Duration.ofSeconds(10));
        return cluster.end(node).reached() == 1;
    }

    /** Restarts all nodes and returns one that does not read the log itself. */
    private SimulatedCluster.Node restartAll() {
        IntStream.range(0, 3).forEach(cluster::crash);
        IntStream.range(0, 3).forEach(cluster::start);
        cluster.runFor(10 * SECOND);
        return cluster.node(2);
    }

    @Test
    void a_writer_removed_without_noticing_stores_nothing_even_after_retaking_the_fence() {
        SimulatedCluster.Node removed = cluster.node(0);
        removed.store.counterSlot(COUNTER).add(10);
        assertThat(isFlushed(0)).isTrue();
        cluster.remove(0);
        cluster.runFor(10 * SECOND);

        removed.store.counterSlot(COUNTER).add(1);
        cluster.runFor(10 * SECOND);
        cluster.network().crash(removed.id.address());
        cluster.start(0);

        assertThat(restartAll().store.counterSlot(COUNTER).value()).isEqualTo(10);
    }

    @Test
    void unreplicated_writes_stored_by_a_crashed_writer_count_once_despite_a_store_outage() {
        cluster.node(0).store.counterSlot(COUNTER).add(10);
        assertThat(isFlushed(0)).isTrue();
        cluster.isolate(0);
        cluster.node(0).store.counterSlot(COUNTER).add(1);
        assertThat(isFlushed(0)).isTrue();

        cluster.log.failures = 1;
        cluster.crash(0);
        cluster.node(2).store.delete(COUNTER);
        cluster.runFor(20 * SECOND);
        cluster.log.failures = 0;
        cluster.runFor(20 * SECOND);

        assertThat(cluster.node(2).store.counterSlot(COUNTER).value()).isEqualTo(1);
    }

    /** Requests the same catch-ups that a node waits for at startup. */
    @Test
    void nodes_that_start_in_any_order_promptly_restore_the_stored_data() {
        for (int seed = 0; seed < SEEDS / 6; seed++) {
            Random random = new Random(seed);
            SimulatedCluster starting = DurableSchedule.cluster(seed, 0);
            starting.faults(LinkFaults.quiet().withDelay(Delay.between(MILLI, (2 + random.nextInt(500)) * MILLI)));
            List<Integer> order = new ArrayList<>(List.of(0, 1, 2));
            for (int round = 0; round < 3; round++) {
                long stored = 3L * round;
                Set<String> ended = new TreeSet<>();
                starting.network()
                        .setCheckAfterEachEvent(() -> starting.all()
                                .forEach(node -> node.replicator
                                        .drainOutcomes(starting.network().nowNanos())
                                        .forEach(end -> {
                                            assertThat(end.reached())
                                                    .as("%s at %s", end, node.id)
                                                    .isEqualTo(end.needed());
                                            ended.add(node.id + " " + end.requestId());
                                            if (ended.containsAll(List.of(node.id + " 1", node.id + " 2"))) {
                                                assertThat(node.store
                                                                .counterSlot(COUNTER)
                                                                .value())
                                                        .isEqualTo(stored);
                                            }
                                        })));
                Collections.shuffle(order, random);
                for (int number : order) {
                    Replicator replicator = starting.start(number).replicator;
                    replicator.requestCatchUp(
                            starting.network().nowNanos(), 1, SessionToken.NONE, Duration.ofSeconds(20));
                    replicator.requestCatchUp(starting.network().nowNanos(), 2, Level.MAJORITY, Duration.ofSeconds(20));
                    starting.runFor(random.nextInt(2000) * MILLI);
                }
                while (ended.size() < 6) {
                    starting.runFor(SECOND);
                }
                starting.all().forEach(node -> node.store.counterSlot(COUNTER).add(1));
                starting.runFor(3 * SECOND);
                order.forEach(starting::crash);
            }
        }
    }
}
