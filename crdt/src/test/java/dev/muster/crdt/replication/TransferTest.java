package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.DurableSchedule.SET;
import static dev.muster.crdt.replication.DurableSchedule.element;
import static dev.muster.crdt.replication.DurableSchedule.set;
import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Level;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CounterSlot;
import dev.muster.crdt.replication.DataTransfers.Goal;
import dev.muster.crdt.replication.ReplicationMessage.BatchQuery;
import dev.muster.crdt.replication.ReplicationMessage.ContextQuery;
import dev.muster.crdt.replication.SimulatedCluster.Node;
import dev.muster.faults.Bandwidth;
import dev.muster.faults.Delay;
import dev.muster.faults.PauseMode;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.MembershipEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests joins and flushes that move much data, with the limits of production. */
@Tag("extended")
class TransferTest {
    private static final int ELEMENTS = 20_000;
    private static final int ELEMENT_BYTES = 200;
    private static final long LIVE_BYTES = (long) ELEMENTS * ELEMENT_BYTES;

    private final SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 0);

    /** Starts members with a set that has a hole after each element, and then limits the bandwidth. */
    private void startWithHoles(int members, long bytesPerSecond) {
        IntStream.range(0, members).forEach(cluster::start);
        addWithHoles(cluster.node(0));
        cluster.runFor(5 * SECOND);
        cluster.faults(LinkFaults.quiet().withBandwidth(new Bandwidth(bytesPerSecond, 4 << 20)));
        cluster.sentBytes = 0;
    }

    private static void addWithHoles(Node node) {
        for (int number = 0; number < 2 * ELEMENTS; number++) {
            byte[] content = Arrays.copyOf(element(number), ELEMENT_BYTES);
            SteadyLoad.add(node, SET, content);
            if (number % 2 == 0) {
                SteadyLoad.remove(node, SET, content);
            }
        }
    }

    private Node join(int number, Duration stallTimeout) {
        Node joiner = cluster.start(number);
        joiner.replicator.requestTransfer(cluster.network().nowNanos(), 1, Goal.JOINED, stallTimeout);
        return joiner;
    }

    private boolean succeeds(Node node) {
        WaitOutcome outcome = cluster.end(node);
        return outcome.reached() >= outcome.needed();
    }

    /** Returns the number of queries for contexts that a tenth node sends while it joins over links with this delay. */
    private int countQueriesOfJoin(Duration delay) {
        IntStream.range(0, 9).forEach(cluster::start);
        SteadyLoad.add(cluster.node(0), SET, element(1));
        cluster.runFor(5 * SECOND);
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(delay.toNanos(), delay.toNanos() + MILLI)));
        Node joiner = join(9, Duration.ofSeconds(20));
        List<ReplicationMessage> queries = new ArrayList<>();
        cluster.sending = (from, message) -> {
            if (from == joiner && (message instanceof BatchQuery || message instanceof ContextQuery)) {
                queries.add(message);
            }
            return message;
        };

        assertThat(succeeds(joiner)).isTrue();
        assertThat(set(joiner, SET).size()).isOne();
        return queries.size();
    }

    @Test
    void a_join_sends_slow_members_few_queries() {
        assertThat(countQueriesOfJoin(Duration.ofSeconds(1))).isLessThan(9 * 20);
    }

    @ParameterizedTest
    @ValueSource(longs = {200_000, 10_000_000})
    void a_set_with_holes_arrives_once_even_if_that_takes_longer_than_the_timeout(long bytesPerSecond) {
        startWithHoles(2, bytesPerSecond);

        Node joiner = join(2, Duration.ofSeconds(3));

        assertThat(succeeds(joiner)).isTrue();
        assertThat(set(joiner, SET).size()).isEqualTo(ELEMENTS);
        assertThat(cluster.sentBytes).isLessThan(LIVE_BYTES * 5 / 4);
    }

    @Test
    void another_member_continues_where_a_silent_source_has_stopped() {
        startWithHoles(2, 1_000_000);
        Node joiner = join(2, Duration.ofSeconds(10));
        cluster.runFor(3 * SECOND);
        assertThat(set(joiner, SET).size()).isBetween(ELEMENTS / 4, ELEMENTS * 3 / 4);

        cluster.network().crash(cluster.node(0).id.address());

        assertThat(succeeds(joiner)).isTrue();
        assertThat(set(joiner, SET).size()).isEqualTo(ELEMENTS);
        assertThat(cluster.node(1).ownSentBytes).isLessThan(LIVE_BYTES * 3 / 4);
    }

    @Test
    void a_source_that_has_paused_does_not_repeat_what_its_successor_sends() {
        startWithHoles(2, 1_000_000);
        Node joiner = join(2, Duration.ofSeconds(10));
        cluster.runFor(SECOND);
        String source = cluster.node(0).id.address();

        cluster.network().pause(source, PauseMode.STOP);
        cluster.runFor(4 * SECOND);
        cluster.network().resume(source);

        assertThat(succeeds(joiner)).isTrue();
        cluster.runFor(5 * SECOND);
        assertThat(cluster.sentBytes).isLessThan(LIVE_BYTES * 3 / 2);
    }

    @Test
    void a_stored_counter_survives_if_the_other_members_die_while_the_log_writer_joins() {
        cluster.capabilities = MemberCapabilities.fromRoles(Crdts.roles(List.of("kept")));
        Key counter = new Key(SteadyLoad.beside(SET, "kept count").name(), Key.Type.COUNTER);
        IntStream.range(0, 2).forEach(cluster::start);
        CounterSlot count = cluster.node(1).store.counterSlot(counter);
        count.add(100);
        cluster.runFor(SECOND);
        addWithHoles(cluster.node(1));
        cluster.runFor(5 * SECOND);
        cluster.crash(0);
        cluster.log.failures = 1;
        count.add(1);
        cluster.runFor(5 * SECOND);
        cluster.faults(LinkFaults.quiet().withBandwidth(new Bandwidth(1_000_000, 4 << 20)));
        Node writer = cluster.start(0);
        cluster.runFor(2 * SECOND);
        assertThat(set(writer, SET).size()).isBetween(1, ELEMENTS - 1);

        cluster.crash(1);
        cluster.log.failures = 0;
        cluster.runFor(15 * SECOND);

        assertThat(writer.store.counterSlot(counter).value()).isEqualTo(100);
        assertThat(set(writer, SET).size()).isEqualTo(ELEMENTS);
    }

    @Test
    void new_nodes_wait_for_the_data_although_all_their_peers_are_new_too() {
        DurableSchedule.add(cluster.start(0), SET, 1);
        cluster.runFor(3 * SECOND);
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(20 * MILLI, 30 * MILLI)));

        List<Node> joiners = IntStream.rangeClosed(1, PeerOverlay.MAX_FULL_MESH_SIZE + 2)
                .mapToObj(number -> join(number, Duration.ofSeconds(20)))
                .collect(Collectors.toCollection(ArrayList::new));

        for (int step = 0; step < 2000 && !joiners.isEmpty(); step++) {
            cluster.runFor(10 * MILLI);
            joiners.removeIf(joiner -> {
                boolean hasJoined = !joiner.replicator
                        .drainOutcomes(cluster.network().nowNanos())
                        .isEmpty();
                assertThat(!hasJoined || set(joiner, SET).size() == 1).isTrue();
                return hasJoined;
            });
        }
        assertThat(joiners).isEmpty();
    }

    @Test
    void two_new_nodes_wait_for_the_only_member_with_data_while_it_is_unreachable() {
        Node holder = cluster.start(0);
        DurableSchedule.add(holder, SET, 1);
        cluster.runFor(3 * SECOND);
        List<Node> joiners = List.of(join(1, Duration.ofSeconds(20)), join(2, Duration.ofSeconds(20)));
        cluster.isolate(0);
        joiners.forEach(joiner -> joiner.hears(new MembershipEvent.Unreachable(holder.id)));
        cluster.runFor(5 * SECOND);
        assertThat(cluster.node(1).replicator.drainOutcomes(cluster.network().nowNanos()))
                .isEmpty();

        cluster.network().heal();

        assertThat(joiners)
                .allMatch(joiner -> succeeds(joiner) && set(joiner, SET).size() == 1);
    }

    @Test
    void the_cost_of_busy_counters_in_one_shard_does_not_grow() {
        IntStream.range(0, 2).forEach(cluster::start);
        Key map = new Key("map", Key.Type.MAP);
        Node writer = cluster.node(0);
        cluster.network()
                .schedulePeriodicTimer(
                        writer.id.address(),
                        20 * MILLI,
                        now -> List.of("a", "b")
                                .forEach(field -> writer.store
                                        .counterSlot(map.in(field, Key.Type.COUNTER))
                                        .add(1)));
        cluster.runFor(10 * SECOND);
        writer.ownSentBytes = 0;

        cluster.runFor(10 * SECOND);

        assertThat(writer.ownSentBytes / 1000).as("bytes per increment").isLessThan(200);
    }

    @Test
    void a_join_fails_and_names_the_member_if_the_only_source_is_unreachable() {
        startWithHoles(1, 1_000_000);
        Node source = cluster.node(0);
        Node joiner = join(1, Duration.ofSeconds(20));
        cluster.start(2);
        cluster.runFor(2 * SECOND);

        cluster.isolate(0);
        joiner.hears(new MembershipEvent.Unreachable(source.id));

        assertThat(succeeds(joiner)).isFalse();
        assertThat(joiner.replicator.drainWarnings())
                .anyMatch(warning -> warning.contains("waited at least 10 s for the replicated data")
                        && warning.contains(source.id + "=1"));
    }

    @Test
    void a_joining_node_warns_if_the_only_source_is_removed() {
        startWithHoles(1, 1_000_000);
        Node source = cluster.node(0);
        Node joiner = join(1, Duration.ofSeconds(20));
        cluster.runFor(2 * SECOND);

        cluster.crash(0);

        assertThat(succeeds(joiner)).isTrue();
        assertThat(joiner.replicator.drainWarnings())
                .singleElement()
                .asString()
                .contains(source.id.toString(), "is lost");
    }

    @Test
    void a_flush_covers_removals_whose_records_have_overflowed() {
        cluster.limits = ReplicationLimits.of(CrdtSettings.lan().withBufferBytes(64 << 10));
        startWithHoles(2, 1_000_000);
        Node writer = cluster.node(0);
        cluster.isolate(1);
        for (int number = 1; number < ELEMENTS; number += 2) {
            SteadyLoad.remove(writer, SET, Arrays.copyOf(element(number), ELEMENT_BYTES));
        }
        cluster.runFor(3 * SECOND);
        assertThat(writer.store.shard(SET.shard()).replacementCount()).isZero();

        cluster.network().heal();
        writer.replicator.requestFlush(cluster.network().nowNanos(), 1, Level.ALL, Duration.ofSeconds(20));

        assertThat(succeeds(writer)).isTrue();
        assertThat(set(cluster.node(1), SET).size()).isEqualTo(ELEMENTS / 2);
    }

    @Test
    void no_replaced_write_stays_while_two_keys_of_a_shard_are_overwritten_in_turn() {
        IntStream.range(0, 3).forEach(cluster::start);
        cluster.isolate(2); // The records cannot be shortened while a member lacks them.
        Key other = SteadyLoad.beside(SET, "other");

        for (int write = 0; write < 2200; write++) {
            SteadyLoad.add(cluster.node(0), SET, element(1));
            SteadyLoad.add(cluster.node(0), other, element(1));
            if (write % 3 == 0) {
                cluster.runFor(20 * MILLI);
                assertThat(cluster.node(1).store.shard(SET.shard()).size()).isLessThanOrEqualTo(2);
            }
        }
    }
}
