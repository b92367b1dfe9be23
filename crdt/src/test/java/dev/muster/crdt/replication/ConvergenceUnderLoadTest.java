package dev.muster.crdt.replication;

import static dev.muster.crdt.replication.DurableSchedule.element;
import static dev.muster.crdt.replication.SimulatedCluster.MILLI;
import static dev.muster.crdt.replication.SimulatedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.muster.build.Seeds;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.replication.ReplicationMessage.Ack;
import dev.muster.crdt.replication.ReplicationMessage.Deltas;
import dev.muster.crdt.replication.ReplicationMessage.ShardDelta;
import dev.muster.crdt.replication.ReplicationMessage.Summary;
import dev.muster.crdt.replication.SimulatedCluster.Node;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.NodeId;
import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link LoadSchedule}, and verifies that it fails under rules that work only in a cluster that falls quiet. */
@Tag("extended")
class ConvergenceUnderLoadTest {
    private static final int FIRST_SEED = Integer.getInteger("muster.crdt.seed", 0);
    private static final int SEEDS = Integer.getInteger("muster.crdt.seeds", Seeds.share(100));
    private static final int SEEDS_FOR_A_BUG = 100;
    private static final Ack IGNORED = new Ack(0);

    @Test
    void every_write_join_flush_and_clean_up_completes_in_time_while_all_nodes_keep_writing() {
        run(IntStream.range(FIRST_SEED, FIRST_SEED + SEEDS));
    }

    /** In the first three, a member's records overflow during a join. In the last, a token covers a gap. */
    @ParameterizedTest
    @ValueSource(ints = {3400, 6489, 7929, 5366})
    void rare_schedules_pass(int seed) {
        new LoadSchedule(seed).run();
    }

    @Test
    @Tag("chaos")
    void ten_thousand_seeds_pass_and_reach_every_rare_path() {
        assertThat(run(IntStream.range(0, 10_000).parallel()))
                .containsKeys(
                        "truncated context", "sweep of a serving node", "digest mismatch", "the log writer joins");
    }

    @SuppressWarnings("SystemOut") // prints the figures for docs/internals/simulation.md
    private static Map<String, Integer> run(IntStream seeds) {
        Map<String, Integer> paths = new ConcurrentSkipListMap<>();
        Map<String, Long> longestMillis = new ConcurrentSkipListMap<>();
        seeds.forEach(seed -> {
            LoadSchedule schedule = new LoadSchedule(seed);
            schedule.run();
            schedule.paths.forEach((path, count) -> paths.merge(path, count, Integer::sum));
            schedule.longestMillis.forEach((kind, millis) -> longestMillis.merge(kind, millis, Math::max));
        });
        System.out.println("Paths: " + paths + "\nLongest times in ms: " + longestMillis);
        return paths;
    }

    @ParameterizedTest
    @EnumSource
    void the_simulation_detects_a_rule_that_needs_quiet(Rule rule) {
        assertThat(IntStream.range(0, SEEDS_FOR_A_BUG).anyMatch(seed -> {
                    LoadSchedule schedule = new LoadSchedule(seed);
                    rule.planting.accept(schedule);
                    return catchThrowable(schedule::run) instanceof AssertionError failure
                            && failure.getMessage().contains(rule.symptom);
                }))
                .isTrue();
    }

    /** In a schedule, the sweep after a departure or an overflow usually removes a stale write first. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void only_the_digests_remove_a_stale_write_from_a_shard_that_is_never_quiet(boolean comparesDigests) {
        SimulatedCluster cluster = new SimulatedCluster(1, CrdtSettings.lan(), 2);
        cluster.receiving = (at, message) ->
                message instanceof ReplicationMessage.DigestQuery && !comparesDigests ? IGNORED : message;
        cluster.faults(LinkFaults.quiet().withDelay(Delay.between(20 * MILLI, 30 * MILLI)));
        Node writer = cluster.node(0);
        Node stale = cluster.node(1);
        int shard = SteadyLoad.SET.shard();
        SteadyLoad.add(writer, SteadyLoad.SET, element(0));
        cluster.runFor(5 * SECOND);
        SteadyLoad.remove(writer, SteadyLoad.SET, element(0));
        CausalContext removed = writer.store.shard(shard).context();
        stale.store.join(
                shard,
                new Delta(
                        List.of(),
                        List.of(),
                        removed.subtract(stale.store.shard(shard).context())));
        writer.store.dropReplacements(shard, removed);
        Rule.neighborsOf(writer).get(stale.id).queue.markSeen(shard, removed);

        for (int step = 1; step <= 1500; step++) {
            SteadyLoad.add(cluster.node(step % 2), SteadyLoad.SET, element(step));
            cluster.runFor(10 * MILLI);
        }

        assertThat(stale.store.shard(shard).key(SteadyLoad.SET).contains(element(0)))
                .isEqualTo(!comparesDigests);
    }

    @SuppressWarnings("ImmutableEnumChecker") // the functions are stateless
    enum Rule {
        ANY_DELTA_EXTENDS_A_FETCH(
                "must complete",
                schedule -> schedule.receiving = (at, message) -> {
                    if (message instanceof Deltas && senderAt(at) != null) {
                        senderAt(at).lastDeliveryNanos =
                                schedule.cluster.network().nowNanos();
                    }
                    return message;
                }),

        A_REPORT_COUNTS_ONLY_WHILE_THE_LIVE_WRITES_OF_DEPARTED_REPLICAS_STAY_THE_SAME(
                "restore must complete", schedule -> {
                    Map<Node, Long> hashes = new HashMap<>();
                    schedule.receiving = (at, message) -> {
                        if (!(message instanceof Deltas)) {
                            return message;
                        }
                        Long hash = hashOfDepartedWrites(schedule, at);
                        if (!hash.equals(hashes.put(at, hash))) {
                            neighborsOf(at).values().forEach(neighbor -> {
                                neighbor.reportedDepartedHash = null;
                                neighbor.agreedDepartedHash = null;
                            });
                        }
                        return message;
                    };
                }),

        A_TRANSFER_STARTS_OVER_IN_EACH_ROUND(
                "about once",
                schedule -> schedule.receiving = (at, message) -> {
                    Neighbor neighbor = senderAt(at);
                    int shard = SteadyLoad.SET.shard();
                    if (message instanceof Summary && neighbor != null && neighbor.queue.isTransferring(shard)) {
                        read(neighbor.queue, "transfers", Map.class).remove(shard);
                        read(neighbor.queue, "seenByShard", Map.class).remove(shard);
                        neighbor.queue.addFetched(shard, at.store.shard(shard).context());
                    }
                    return message;
                }),

        A_REMOVAL_ARRIVES_WITHOUT_ITS_EFFECT(
                "covers all writes and removals",
                schedule -> schedule.receiving = (at, message) -> message instanceof Deltas deltas
                        ? new Deltas(
                                deltas.batchId(),
                                deltas.parts().stream()
                                        .map(part -> withoutSweep(at, part))
                                        .toList())
                        : message),

        DIGESTS_ARE_COMPARED_ONLY_IF_THE_CONTEXTS_ARE_EQUAL(
                "departed sessions removed must complete",
                schedule -> schedule.receiving = (at, message) -> message
                                        instanceof ReplicationMessage.DigestQuery query
                                && !query.context()
                                        .equals(at.store.shard(query.shard()).context())
                        ? IGNORED
                        : message),

        A_NODE_THAT_HAS_STARTED_ASKS_NO_PEER_FOR_ITS_CONTEXT(
                "must complete",
                schedule ->
                        schedule.cluster.sending = (from, message) -> (message instanceof ReplicationMessage.BatchQuery
                                                || (message instanceof ReplicationMessage.ContextQuery query
                                                        && query.queryId() >= ContextQueries.MIN_QUERY_ID))
                                        && from.store
                                                        .shard(SteadyLoad.ROOM.shard())
                                                        .context()
                                                        .last(from.id.uid())
                                                > 0
                                ? IGNORED
                                : message);

        private final String symptom;
        private final Consumer<LoadSchedule> planting;

        Rule(String symptom, Consumer<LoadSchedule> planting) {
            this.symptom = symptom;
            this.planting = planting;
        }

        private static ShardDelta withoutSweep(Node at, ShardDelta part) {
            Delta delta = part.delta();
            CausalContext unseen =
                    delta.dead().subtract(at.store.shard(part.shard()).context());
            return new ShardDelta(part.shard(), new Delta(delta.writes(), delta.replacements(), unseen));
        }

        private static long hashOfDepartedWrites(LoadSchedule schedule, Node node) {
            List<Long> members = schedule.cluster.all().stream()
                    .map(member -> member.id.uid())
                    .toList();
            Shard shard = node.store.shard(SteadyLoad.CARTS.shard());
            long[] sum = {0};
            shard.forEachOwnedWrite(shard.context().without(members), write -> sum[0] += write.hash());
            return sum[0];
        }

        private static Neighbor senderAt(Node node) {
            return neighborsOf(node).get(node.sender);
        }

        @SuppressWarnings("unchecked") // the field has this type
        private static Map<NodeId, Neighbor> neighborsOf(Node node) {
            return read(node.replicator, "neighbors", Map.class);
        }

        /** Reaches into the replicator, so that it needs no switches for these rules. */
        private static <T> T read(Object owner, String name, Class<T> type) {
            try {
                Field field = owner.getClass().getDeclaredField(name);
                field.setAccessible(true);
                return type.cast(field.get(owner));
            } catch (ReflectiveOperationException missing) {
                throw new IllegalStateException(missing);
            }
        }
    }
}
