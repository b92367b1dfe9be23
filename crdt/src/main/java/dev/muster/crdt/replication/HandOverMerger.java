package dev.muster.crdt.replication;

import dev.muster.crdt.AWSet;
import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.causal.WriteHistory;
import dev.muster.crdt.handover.HandOver;
import dev.muster.crdt.keyspace.HiddenKeys;
import dev.muster.crdt.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Merges the posted hand-overs of stopped nodes (ADR 16). One member does this, and only while all members are in sync
 * about the departed replicas, so its context shows exactly which writes have been counted. Every write keeps its dot,
 * which makes a repeated merge harmless.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class HandOverMerger {
    private static final Key POSTED = HiddenKeys.HAND_OVERS;

    private final long self;
    private final Keyspace keyspace;
    private final MemberAgreement agreement;
    private final CrdtGarbageCollector garbageCollector;
    private final List<HandOverReport> reports = new ArrayList<>();

    /** Keeps the chunks as they were posted, because another release may encode the hand-over differently. */
    private record Posted(HandOver handOver, List<byte[]> chunks) {}

    HandOverMerger(long self, Keyspace keyspace, MemberAgreement agreement, CrdtGarbageCollector garbageCollector) {
        this.agreement = agreement;
        this.self = self;
        this.keyspace = keyspace;
        this.garbageCollector = garbageCollector;
    }

    /** Merges the hand-overs that are ready, and passes the new dots of each shard to {@code onMerged}. */
    void mergePosted(long nowNanos, BiConsumer<Integer, CausalContext> onMerged) {
        List<byte[]> chunks = new ArrayList<>();
        AWSet.in(keyspace.shard(POSTED.shard()), POSTED).forEach(chunks::add);
        // An unreadable one is from a later release, whose nodes merge it once one of them is first.
        List<Posted> ready = HandOver.groupChunks(chunks).stream()
                .flatMap(group ->
                        HandOver.fromChunks(group, problem -> {}).stream().map(handOver -> new Posted(handOver, group)))
                .filter(posted -> isReady(posted.handOver()))
                .toList();
        for (Posted posted : ready) {
            if (!posted.handOver().isMergedInto(keyspace)) {
                merge(nowNanos, posted.handOver(), onMerged);
            }
            for (byte[] chunk : posted.chunks()) {
                keyspace.write(POSTED.shard(), shard -> AWSet.in(shard, POSTED).removed(self, chunk));
            }
            onMerged.accept(POSTED.shard(), CausalContext.EMPTY);
        }
    }

    /**
     * The takeovers of the member that was the first before this one must have arrived, or a total could count twice.
     */
    private boolean isReady(HandOver handOver) {
        if (agreement.memberUids().contains(handOver.replica())) {
            return false;
        }
        boolean isVerified = true;
        for (int shard : handOver.parts().keySet()) {
            isVerified &= agreement.verifyOrQuery(shard);
        }
        return isVerified;
    }

    private void merge(long nowNanos, HandOver handOver, BiConsumer<Integer, CausalContext> onMerged) {
        SortedSet<Key> incomplete = new TreeSet<>();
        handOver.parts().forEach((shardNumber, part) -> {
            Shard shard = keyspace.shard(shardNumber);
            CausalContext before = shard.context();
            for (WriteHistory history : part.counters()) {
                if (!before.contains(history.last().dot()) && !mergeCounter(shardNumber, history)) {
                    incomplete.add(history.last().key());
                }
            }
            // A total that a reset has observed counts as seen, so that it stays undone if it is handed over later.
            CausalContext.Builder seen = new CausalContext.Builder().add(part.dots());
            for (Write write : part.delta().writes()) {
                if (write.key().type().isCounter() && !before.contains(write.dot())) {
                    CausalContext observed =
                            PNCounter.observedBy(write.content()).without(agreement.memberUids());
                    seen.add(observed);
                    if (PNCounter.in(shard, write.key()).findReplicasMissedBy(write.content()).stream()
                            .anyMatch(replica ->
                                    observed.last(replica) > 0 && garbageCollector.mayHaveRetired(nowNanos, replica))) {
                        incomplete.add(write.key());
                    }
                }
            }
            CausalContext dead = seen.build()
                    .subtract(keyspace.shard(shardNumber).context())
                    .subtract(part.delta().context());
            keyspace.join(
                    shardNumber, new Delta(part.delta().writes(), part.delta().replacements(), dead));
            keyspace.write(shardNumber, current -> current.removed(self, part.missingRemovals(current)));
            keyspace.write(
                    shardNumber,
                    current -> KeyExpiry.restoredTimesToLive(
                            shard, current, self, part.delta().writes()));
            // Its dots keep it from counting again. A hand-over's dead dots are ignored, because no node writes any.
            assert part.dots()
                            .subtract(part.delta().dead())
                            .leq(keyspace.shard(shardNumber).context())
                    : "merged the hand-over " + part.dots() + " into "
                            + keyspace.shard(shardNumber).context();
            onMerged.accept(shardNumber, keyspace.shard(shardNumber).context().subtract(before));
        });
        reports.add(new HandOverReport(handOver.replica(), handOver.writeCount(), List.copyOf(incomplete)));
    }

    /** Returns false, and leaves the counter alone, if it is unknown how much of it has been counted. */
    private boolean mergeCounter(int shardNumber, WriteHistory history) {
        Shard shard = keyspace.shard(shardNumber);
        Key key = history.last().key();
        if (!hasBalance(shard, key, history.last().replica()) && history.isAmbiguous(shard.context())) {
            return false;
        }
        keyspace.join(
                shardNumber,
                key.type().isCounter()
                        ? PNCounter.in(shard, key).handedOver(history)
                        : BoundedCounter.in(shard, key).handedOver(history));
        return true;
    }

    /** Returns whether the counter has a total or an account of the replica. */
    private static boolean hasBalance(Shard shard, Key key, long replica) {
        boolean[] isFound = {false};
        shard.forEachWrite(shard.key(key).dotsBy(replica), write -> {
            isFound[0] |= !key.type().isCounter() || !PNCounter.isReset(write.content());
            return true;
        });
        return isFound[0];
    }

    List<HandOverReport> drainReports() {
        List<HandOverReport> drained = List.copyOf(reports);
        reports.clear();
        return drained;
    }
}
