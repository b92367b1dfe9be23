package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The replicator's state for one other member. Pending changes are tracked as sets of dots rather than as data, so an
 * unresponsive member costs only a few intervals per shard, however much is written in the meantime.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class Neighbor {
    /**
     * A batch of deltas that was sent but not yet acknowledged.
     *
     * @param pendingDots the pending dots for which it was sent, by shard; they become pending again if it is lost
     * @param contexts all dots that its deltas cover, by shard
     */
    record InFlightBatch(Map<Integer, CausalContext> pendingDots, Map<Integer, CausalContext> contexts, long bytes) {}

    final NodeId node;
    final TreeMap<Integer, CausalContext> pendingByShard = new TreeMap<>();

    /** Whether this node sends changes to the neighbor and runs anti-entropy with it; see {@link PeerOverlay}. */
    boolean isPeer;

    boolean isUnreachable;
    boolean isLeaving;
    /** The dots that the neighbor is known to have observed, by shard. */
    private final Map<Integer, CausalContext> seenByShard = new HashMap<>();

    /**
     * The context that the neighbor last reported for each shard. Cleared when the membership or its departed hash
     * changes.
     */
    private final Map<Integer, CausalContext> reportedContexts = new HashMap<>();

    private final LinkedHashMap<Long, InFlightBatch> inFlight = new LinkedHashMap<>();
    private long inFlightBytes;
    private long lastBatchId;

    /** The last shard of the previous batch. */
    int lastSentShard = -1;

    long retransmitAtNanos;
    /** The number of consecutive acknowledgment timeouts. */
    int missedAcks;

    /** The shards whose context is to be requested from the neighbor; see {@link ContextQueries}. */
    final BitSet shardsToQuery = new BitSet(0);
    /** The earliest time for the next context queries. */
    long nextQueryNanos;

    /** When the next summary is due. */
    long nextSummaryNanos;
    /** Whether the neighbor is a non-peer that needs a summary to confirm that the two nodes are in sync. */
    boolean awaitsSummary;
    /** The earliest time at which shard hashes may be sent again. */
    long nextShardHashesNanos;
    /** The number of times that shard hashes were sent since the last matching summary. */
    int mismatchRounds;
    /**
     * Whether the neighbor's last summary did not match, or none has arrived. A second mismatch in a row triggers a
     * comparison.
     */
    boolean mayDiffer = true;
    /** The number of consecutive summary rounds without a difference. */
    int quietRounds;

    /**
     * The departed hash that the neighbor last reported, or null if it has reported none since the membership changed.
     */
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

    /** Discards the neighbor's reports, because a membership change alters which replicas count as departed. */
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

    /** Returns the shards with pending dots, starting after {@link #lastSentShard}. */
    List<Integer> pendingShardsInTurn() {
        List<Integer> shards =
                new ArrayList<>(pendingByShard.tailMap(lastSentShard, false).keySet());
        shards.addAll(pendingByShard.headMap(lastSentShard, true).keySet());
        return shards;
    }

    /** Adds the dots to those that the neighbor is known to have observed. */
    void markSeen(int shard, CausalContext dots) {
        seenByShard.merge(shard, dots, CausalContext::union);
        removePending(shard, dots);
    }

    /**
     * Replaces the known dots with the context that the neighbor reported, which can be smaller than this node assumed.
     */
    void onContextReported(int shard, CausalContext context) {
        seenByShard.put(shard, context);
        reportedContexts.put(shard, context);
        removePending(shard, context);
    }

    /** Records the neighbor's departed hash; see {@link ReplicationMessage.Summary}. */
    void onDepartedHashReported(long hash) {
        if (!isInSync(hash)) {
            reportedDepartedHash = hash;
            reportedContexts.clear();
        }
    }

    /** Returns whether the neighbor has reported the same departed hash as this node's. */
    boolean isInSync(long localDepartedHash) {
        return reportedDepartedHash != null && reportedDepartedHash == localDepartedHash;
    }

    /**
     * Returns whether the neighbor's reported context includes the dots and has been fully received here. If so, all
     * its future writes take those dots into account, and all its earlier writes have arrived.
     */
    boolean hasConfirmed(int shard, CausalContext dots, CausalContext localContext) {
        CausalContext reported = reportedContexts.get(shard);
        return reported != null && dots.leq(reported) && reported.leq(localContext);
    }

    /**
     * Schedules a context query for the shard unless the neighbor has already reported these dots or is a peer, which
     * reports through anti-entropy.
     */
    void queryUnlessReported(int shard, CausalContext dots) {
        CausalContext reported = reportedContexts.get(shard);
        if (!isPeer && (reported == null || !dots.leq(reported))) {
            shardsToQuery.set(shard);
        }
    }

    @Nullable
    CausalContext reportedContext(int shard) {
        return reportedContexts.get(shard);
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

    /**
     * Returns whether no earlier batch is in flight. Only the oldest batch's acknowledgment may restart the retransmit
     * timer, or later ones could postpone resending a lost batch forever.
     */
    boolean isOldestInFlight(long batchId) {
        return hasBatchesInFlight() && inFlight.keySet().iterator().next() == batchId;
    }

    /** Treats all in-flight batches as lost and makes their dots pending again. */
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

    /** Returns the dots of the shard that are in unacknowledged batches. */
    CausalContext inFlightDots(int shard) {
        CausalContext inFlightDots = CausalContext.EMPTY;
        for (InFlightBatch batch : inFlight.values()) {
            inFlightDots = inFlightDots.union(batch.contexts.getOrDefault(shard, CausalContext.EMPTY));
        }
        return inFlightDots;
    }

    /** Returns whether the neighbor is known to have these dots of each shard. */
    boolean holds(List<CausalContext> dotsByShard) {
        for (int shard = 0; shard < dotsByShard.size(); shard++) {
            if (!dotsByShard.get(shard).leq(seenDots(shard))) {
                return false;
            }
        }
        return true;
    }
}
