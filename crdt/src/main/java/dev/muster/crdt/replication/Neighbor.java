package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.membership.NodeId;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the replicator knows about one other node. What is owed to it is a set of dots, not the data, so a node that stays silent
 * costs some intervals a shard however much is written meanwhile. Not thread safe: the replicator owns it.
 */
final class Neighbor {
    /**
     * One message of deltas not yet acknowledged.
     *
     * @param pendingDots owed dots it was sent for, by shard
     * @param contexts all dots whose effect it holds, by shard
     */
    record InFlightBatch(Map<Integer, CausalContext> pendingDots, Map<Integer, CausalContext> contexts, long bytes) {}

    final NodeId node;
    final TreeMap<Integer, CausalContext> pendingByShard = new TreeMap<>();

    /** Whether changes and comparisons go to it; see {@link PeerOverlay}. */
    boolean isPeer;
    /** It has seen these; by shard. */
    private final Map<Integer, CausalContext> seenByShard = new HashMap<>();

    /** What it last said itself, by shard, since it has known the same of departed replicas as now. */
    private final Map<Integer, CausalContext> reportedContexts = new HashMap<>();

    private final LinkedHashMap<Long, InFlightBatch> inFlight = new LinkedHashMap<>();
    private long inFlightBytes;
    private long lastBatchId;

    long retransmitAtNanos;
    /** How many times in a row it let the time for an acknowledgement pass. */
    int missedAcks;

    /** The shards of which it is to be asked what it has seen; see {@link ContextQueries}. */
    final BitSet shardsToQuery = new BitSet(0);
    /** When it may be asked that again. */
    long nextQueryNanos;

    /** When to ask it whether we differ. */
    long nextSummaryNanos;
    /** Whether it is no peer, and waits to hear that we are level. */
    boolean awaitsSummary;
    /** When to tell it next how we differ. */
    long nextShardHashesNanos;
    /** How many times in a row we did, without having been equal in between. */
    int mismatchRounds;
    /** Whether its last summary was other than ours, or there was none: twice in a row is no coincidence. */
    boolean mayDiffer = true;
    /** How many summaries in a row told of no difference. */
    int quietRounds;

    /** What it last said about departed replicas; null if nothing since the members changed. */
    private @Nullable Long reportedDepartedHash;

    Neighbor(NodeId node, long nowNanos) {
        this.node = node;
        this.nextSummaryNanos = nowNanos;
        this.nextShardHashesNanos = nowNanos;
        this.nextQueryNanos = nowNanos;
    }

    void markMayDiffer() {
        mayDiffer = true;
        quietRounds = 0;
    }

    /** The members have changed, and so has what somebody may lack of replicas that are gone. */
    void onMembersChanged(long nowNanos) {
        reportedDepartedHash = null;
        reportedContexts.clear();
        scheduleSummaryNow(nowNanos);
    }

    void scheduleSummaryNow(long nowNanos) {
        quietRounds = 0;
        nextSummaryNanos = nowNanos;
    }

    void addPending(int shard, CausalContext dots) {
        CausalContext missing = dots.subtract(seenDots(shard));
        if (!missing.isEmpty()) {
            pendingByShard.merge(shard, missing, CausalContext::union);
        }
    }

    /** It has all of these, beside what it had. */
    void markSeen(int shard, CausalContext dots) {
        seenByShard.merge(shard, dots, CausalContext::union);
        removePending(shard, dots);
    }

    /** It said itself what it has: we may have thought it had more. */
    void onContextReported(int shard, CausalContext context) {
        seenByShard.put(shard, context);
        reportedContexts.put(shard, context);
        removePending(shard, context);
    }

    /** It said what it knows about departed replicas; see {@link ReplicationMessage.Summary}. */
    void onDepartedHashReported(long hash) {
        if (!isInSync(hash)) {
            reportedDepartedHash = hash;
            reportedContexts.clear();
        }
    }

    /** Whether it says the same about departed replicas. */
    boolean isInSync(long localDepartedHash) {
        return reportedDepartedHash != null && reportedDepartedHash == localDepartedHash;
    }

    /**
     * Whether these dots are among what it said it has, and all of that is here: then it writes nothing more without knowing of
     * these, and what it wrote before is here.
     */
    boolean hasConfirmed(int shard, CausalContext dots, CausalContext localContext) {
        CausalContext reported = reportedContexts.get(shard);
        return reported != null && dots.leq(reported) && reported.leq(localContext);
    }

    /** Has it asked about a shard unless it has said that it has these dots, or will as a peer. */
    void queryUnlessReported(int shard, CausalContext dots) {
        CausalContext reported = reportedContexts.get(shard);
        if (!isPeer && (reported == null || !dots.leq(reported))) {
            shardsToQuery.set(shard);
        }
    }

    CausalContext seenDots(int shard) {
        return seenByShard.getOrDefault(shard, CausalContext.EMPTY);
    }

    void removePending(int shard, CausalContext dots) {
        pendingByShard.computeIfPresent(shard, (number, before) -> {
            CausalContext rest = before.subtract(dots);
            return rest.isEmpty() ? null : rest;
        });
    }

    long trackInFlight(InFlightBatch batch) {
        inFlight.put(++lastBatchId, batch);
        inFlightBytes += batch.bytes;
        return lastBatchId;
    }

    boolean acknowledge(long batchId) {
        InFlightBatch batch = inFlight.remove(batchId);
        if (batch != null) {
            inFlightBytes -= batch.bytes;
            batch.contexts.forEach(this::markSeen);
        }
        return batch != null;
    }

    /** Whether no earlier message is under way. One that was lost must be sent again however many later ones arrive. */
    boolean isOldestInFlight(long batchId) {
        return hasBatchesInFlight() && inFlight.keySet().iterator().next() == batchId;
    }

    /** What is under way counts as lost. */
    void requeueInFlight() {
        inFlight.values().forEach(batch -> batch.pendingDots.forEach(this::addPending));
        inFlight.clear();
        inFlightBytes = 0;
    }

    boolean hasBatchesInFlight() {
        return !inFlight.isEmpty();
    }

    long inFlightBytes() {
        return inFlightBytes;
    }

    /** The dots of a shard that are under way. */
    CausalContext inFlightDots(int shard) {
        CausalContext inFlightDots = CausalContext.EMPTY;
        for (InFlightBatch batch : inFlight.values()) {
            inFlightDots = inFlightDots.union(batch.contexts.getOrDefault(shard, CausalContext.EMPTY));
        }
        return inFlightDots;
    }
}
