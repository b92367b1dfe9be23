package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends a neighbor what it lacks of one version of a shard, if that takes more than one delta. The version is
 * immutable, so later writes cannot move the target. A transfer has up to three stages, and each begins when the one
 * before has been acknowledged:
 *
 * <ol>
 *   <li>Writes and removals with the records of what they replaced. This is all, if the records are complete.
 *       Otherwise all writes to durable keys come here too: the log may hold a write that one of them replaced, and
 *       a node that had only the dead dot would erase that value if it outlived the sender.
 *   <li>The <em>sweep</em>: every dead dot that the neighbor has seen, because it may still hold that write. Since the
 *       replacing writes came first, a value never disappears before its successor has arrived.
 *   <li>The remaining dots in order, live and dead together, so that the neighbor's context has few gaps. Since the
 *       sweep came first, the neighbor never has the dot of a removal without its effect.
 * </ol>
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class ShardTransfer {
    /** The share of a delta's size limit that is charged for each run of dots, and for each write that is skipped. */
    private static final int RUN_BYTES = 16;

    /**
     * A part of the transfer.
     *
     * @param dots the dots of the stage that it accounts for, including those that the neighbor already has
     * @param cost its size in bytes, plus a charge for the dots that were skipped
     */
    record Step(Delta delta, CausalContext dots, long cost) {}

    private final Shard version;
    private final CausalContext unsettledDots;
    private final Deque<CausalContext> laterStages = new ArrayDeque<>();
    private boolean isFirstStage = true;
    private CausalContext unacknowledged;
    private CausalContext unsent;

    private ShardTransfer(Shard version, CausalContext unsettledDots, List<CausalContext> stages) {
        this.version = version;
        this.unsettledDots = unsettledDots;
        laterStages.addAll(stages);
        unacknowledged = laterStages.remove();
        unsent = unacknowledged;
        onAcknowledged(CausalContext.EMPTY);
    }

    /** Returns whether each of the dots is a live write, has a record, or is named in the record of another dot. */
    static boolean areRecordsComplete(Shard version, CausalContext dots) {
        CausalContext dead = dots.subtract(version.liveDotsIn(dots)).subtract(version.recordedDotsIn(dots));
        return dead.isEmpty() || dead.leq(version.replacedBy(version.context()));
    }

    /** Creates a transfer of dots whose records {@linkplain #areRecordsComplete are complete}. */
    static ShardTransfer ofRecorded(Shard version, CausalContext dots) {
        return new ShardTransfer(version, CausalContext.EMPTY, List.of(dots));
    }

    /**
     * Creates a transfer after which the neighbor has all writes of the version, and none that is dead in it.
     *
     * @param seen the dots that the neighbor is known to have
     * @param inFlight further dots that it may have by now
     * @param maxGaps how many gaps the first stage may leave in the neighbor's context by sending all writes at once
     */
    static ShardTransfer withSweep(
            Shard version, CausalContext seen, CausalContext inFlight, int maxGaps, Predicate<Key> isDurable) {
        CausalContext missing = version.context().subtract(seen);
        CausalContext live = version.liveDotsIn(missing);
        CausalContext recorded = version.recordedDotsIn(missing);
        CausalContext first = live.union(recorded);
        if (first.runCount() > maxGaps) {
            CausalContext.Builder early = new CausalContext.Builder().add(live.intersect(recorded));
            version.forEachWrite(missing, write -> {
                if (isDurable.test(write.key())) {
                    early.add(write.dot());
                }
                return true;
            });
            first = early.build();
        }
        CausalContext rest = version.context().subtract(first);
        CausalContext sweep = rest.intersect(seen.union(inFlight));
        return new ShardTransfer(version, missing, List.of(first, sweep, rest.subtract(sweep)));
    }

    /** Returns the dots whose effects the neighbor may lack until the transfer is finished, even if it has the dots. */
    CausalContext unsettledDots() {
        return unsettledDots;
    }

    CausalContext versionDots() {
        return version.context();
    }

    boolean isFinished() {
        return unacknowledged.isEmpty();
    }

    /** Returns the next part to send, or null if the current stage only waits for acknowledgments. */
    @Nullable
    Step nextStep(CausalContext seen, int maxBytes) {
        if (unsent.isEmpty()) {
            return null;
        }
        Step step = isFirstStage ? nextRecordedStep(seen, maxBytes) : nextRangeStep(seen, maxBytes);
        assert step.dots.leq(unacknowledged) : "sending " + step.dots + " ahead of the stage " + unacknowledged;
        assert version.liveDotsIn(step.delta.dead()).isEmpty()
                : "sending the live writes " + version.liveDotsIn(step.delta.dead()) + " as dead";
        unsent = unsent.subtract(step.dots);
        return step;
    }

    private Step nextRecordedStep(CausalContext seen, int maxBytes) {
        CausalContext range = unsent.head(Math.max(1, maxBytes / RUN_BYTES));
        CausalContext missing = range.subtract(seen);
        Delta delta = version.delta(missing, maxBytes);
        return new Step(delta, range.subtract(missing.subtract(delta.context())), delta.sizeBytes());
    }

    private Step nextRangeStep(CausalContext seen, int maxBytes) {
        CausalContext range = unsent.head(Math.max(1, maxBytes / 4 / RUN_BYTES));
        List<Write> writes = new ArrayList<>();
        List<Dot> liveDots = new ArrayList<>();
        long[] cost = {(long) RUN_BYTES * range.runCount()};
        version.forEachWrite(range, write -> {
            liveDots.add(write.dot());
            cost[0] += RUN_BYTES;
            if (!seen.contains(write.dot())) {
                writes.add(write);
                cost[0] += new Delta(List.of(write), List.of(), CausalContext.EMPTY).sizeBytes();
            }
            return cost[0] < maxBytes;
        });
        boolean isCutShort = cost[0] >= maxBytes && !liveDots.isEmpty();
        CausalContext dots = isCutShort ? range.upTo(liveDots.get(liveDots.size() - 1)) : range;
        CausalContext.Builder live = new CausalContext.Builder();
        liveDots.forEach(live::add);
        return new Step(new Delta(writes, List.of(), dots.subtract(live.build())), dots, cost[0]);
    }

    /** Notes that a step has arrived. The stages share no dots, so a late or repeated call is harmless. */
    void onAcknowledged(CausalContext dots) {
        unacknowledged = unacknowledged.subtract(dots);
        unsent = unsent.subtract(dots);
        while (unacknowledged.isEmpty() && !laterStages.isEmpty()) {
            isFirstStage = false;
            unacknowledged = laterStages.remove();
            unsent = unacknowledged;
        }
    }

    void onTimedOut() {
        unsent = unacknowledged;
    }
}
