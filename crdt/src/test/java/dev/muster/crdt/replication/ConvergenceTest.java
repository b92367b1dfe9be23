package dev.muster.crdt.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Replacement;
import dev.muster.crdt.causal.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks replicas under random faults against the operation log, then verifies that the check fails when a protocol
 * rule is broken.
 */
class ConvergenceTest {
    private static final int FIRST_SEED = Integer.getInteger("muster.crdt.seed", 0);
    private static final int SEEDS = Integer.getInteger("muster.crdt.seeds", Seeds.share(80));
    private static final int SEEDS_FOR_A_BUG = 200;

    @Test
    void replicas_converge_and_lose_no_write_under_loss_duplication_reordering_and_partition() {
        for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            ReplicationSchedule schedule = new ReplicationSchedule(seed);
            schedule.writeThroughAPartition();
            schedule.requireThatAllBecomeEqual();
        }
    }

    /**
     * Of the first 4,000 seeds, 2203 and 3144 fail because the operation log does not record takeovers. A replica takes
     * over a departed total, deletes the counter and adds to it again. A node that receives the addition before the
     * deletion drops the replica's old total, including the part that was taken over, while the log expects that part
     * until the deletion arrives. Only deleted amounts are affected, and the replicas converge.
     */
    @Test
    @Tag("slow")
    void replicas_converge_while_nodes_crash_restart_and_join() {
        for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            ReplicationSchedule schedule = new ReplicationSchedule(seed);
            schedule.writeThroughCrashesAndJoins();
            schedule.requireThatAllBecomeEqual();
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_simulation_detects_a_deliberately_broken_protocol(Bug bug) {
        int noticed = 0;
        for (int seed = 0; seed < SEEDS_FOR_A_BUG && noticed == 0; seed++) {
            ReplicationSchedule schedule = new ReplicationSchedule(seed);
            bug.planting.accept(schedule.cluster());
            try {
                schedule.writeThroughCrashesAndJoins();
                schedule.requireThatAllBecomeEqual();
            } catch (AssertionError expected) {
                noticed++;
            }
        }

        assertThat(noticed).isPositive();
    }

    /**
     * Violations of each of the protocol's four rules, and bugs known from other systems. Two such bugs cannot occur
     * here: a neighbor cannot pin a buffer, because pending changes are tracked as dots, and the join has nothing to
     * normalize.
     */
    @SuppressWarnings("ImmutableEnumChecker") // the functions are stateless
    enum Bug {
        A_REMOVAL_HAS_NO_DOT(sending((from, delta) -> {
            List<Replacement> others = new ArrayList<>(delta.replacements());
            others.removeIf(replacement -> isRemoval(delta, replacement));
            CausalContext.Builder dead = new CausalContext.Builder().add(delta.dead());
            delta.replacements().stream()
                    .filter(replacement -> isRemoval(delta, replacement))
                    .forEach(removal -> dead.add(removal.replaced()));
            return new Delta(delta.writes(), others, dead.build());
        })),
        A_WRITE_TRAVELS_WITHOUT_WHAT_IT_REPLACED(sending((from, delta) -> new Delta(
                delta.writes(),
                List.of(),
                delta.context()
                        .subtract(new Delta(delta.writes(), List.of(), CausalContext.EMPTY).context())
                        .subtract(delta.replaced())))),
        THE_CONTEXT_RUNS_AHEAD_OF_THE_DATA(sending((from, delta) ->
                new Delta(delta.writes(), delta.replacements(), from.context().subtract(delta.context())))),
        WHAT_WAS_REPLACED_STAYS(receiving((at, delta) -> withReplaced(delta, replaced -> {
            CausalContext.Builder inForce = new CausalContext.Builder();
            at.forEachWrite(replaced, write -> {
                inForce.add(write.dot());
                return true;
            });
            return replaced.subtract(inForce.build());
        }))),
        /** A delta that follows a gap is applied as if there were no gap. */
        THE_CONTEXT_IS_A_MAXIMUM(sending((from, delta) -> {
            CausalContext.Builder dead = new CausalContext.Builder().add(delta.dead());
            delta.writes().stream()
                    .filter(write -> write.sequence() > 1)
                    .forEach(write -> dead.add(write.replica(), 1, write.sequence() - 1));
            return new Delta(delta.writes(), delta.replacements(), dead.build());
        })),
        /** A write that arrives after its removal is resurrected. */
        THE_REMOVAL_OF_WHAT_IS_NOT_HERE_IS_FORGOTTEN(
                receiving((at, delta) -> withReplaced(delta, replaced -> replaced.intersect(at.context())))),
        WHAT_NEED_NOT_BE_SENT_ANY_MORE_IS_NOT_TOLD(
                sending((from, delta) -> new Delta(delta.writes(), delta.replacements(), CausalContext.EMPTY))),
        A_REPLICA_IS_USED_AGAIN(cluster -> cluster.reusesReplicas = true),
        EVERY_HASH_IS_TRUSTED(cluster -> cluster.sending = (from, message) ->
                message instanceof ReplicationMessage.ShardHashes ? new ReplicationMessage.Ack(0) : message);

        private final Consumer<SimulatedCluster> planting;

        Bug(Consumer<SimulatedCluster> planting) {
            this.planting = planting;
        }

        private static boolean isRemoval(Delta delta, Replacement replacement) {
            return delta.writes().stream().noneMatch(write -> write.dot().equals(replacement.dot()));
        }

        private static Delta withReplaced(Delta delta, UnaryOperator<CausalContext> change) {
            List<Replacement> replacements = new ArrayList<>();
            delta.replacements()
                    .forEach(replacement ->
                            replacements.add(new Replacement(replacement.dot(), change.apply(replacement.replaced()))));
            return new Delta(delta.writes(), replacements, change.apply(delta.dead()));
        }

        private static Consumer<SimulatedCluster> sending(Change change) {
            return cluster -> cluster.sending = onDeltas(change);
        }

        private static Consumer<SimulatedCluster> receiving(Change change) {
            return cluster -> cluster.receiving = onDeltas(change);
        }

        /** Transforms a delta, given the node's current shard. */
        private interface Change {
            Delta changed(Shard here, Delta delta);
        }

        private static SimulatedCluster.Tampering onDeltas(Change change) {
            return (node, message) -> {
                if (!(message instanceof ReplicationMessage.Deltas deltas)) {
                    return message;
                }
                List<ReplicationMessage.ShardDelta> parts = new ArrayList<>();
                deltas.parts()
                        .forEach(shardDelta -> parts.add(new ReplicationMessage.ShardDelta(
                                shardDelta.shard(),
                                change.changed(node.store.shard(shardDelta.shard()), shardDelta.delta()))));
                return new ReplicationMessage.Deltas(deltas.batchId(), parts);
            };
        }
    }
}
