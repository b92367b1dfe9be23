package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.membership.NodeId;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** The replicator's state for one other member. Not thread safe; only the replicator uses it. */
final class Neighbor {
    final NodeId node;
    final SendQueue queue;
    final ContextReports reports;
    final Backlog backlog;

    /** Whether this node compares its data with the neighbor's; see {@link PeerOverlay}. */
    boolean isPeer;

    /** Whether this node sends changes to the neighbor unasked; see {@link DeltaRouter}. */
    boolean isLink;

    boolean isSuspected;
    boolean isUnreachable;
    boolean isLeaving;

    /** When the neighbor last sent data that it had reported and this node lacked. */
    long lastDeliveryNanos;

    /** The earliest time for the next context queries. */
    long nextQueryNanos;

    int unansweredQueries;

    /** When the next summary is due. */
    long nextSummaryNanos;

    /** The salt of the last summary that was sent to the neighbor. */
    long summarySalt;

    /** The round in which that summary was sent; see {@link ContextReports}. */
    long summaryRound;

    /** Whether the neighbor is a non-peer that needs a summary to confirm that the two nodes are in sync. */
    boolean awaitsSummary;

    /** The earliest time at which shard hashes may be sent again. */
    long nextShardHashesNanos;

    /** The earliest time at which the digests of the shards that differ are compared again. */
    long nextDigestsNanos;

    /** Whether the neighbor has sent shard hashes since the last matching summary. */
    boolean hasSentShardHashes;

    /** The number of times that shard hashes were sent since the last matching summary. */
    int mismatchRounds;

    /**
     * Whether the neighbor's last summary did not match, or none has arrived. A second mismatch in a row triggers a
     * comparison.
     */
    boolean mayDiffer = true;

    /** The number of consecutive summary rounds without a difference. */
    int quietRounds;

    /** The departed hash in the neighbor's last summary, or null if it has sent none since the membership changed. */
    @Nullable
    Long reportedDepartedHash;

    /** This node's departed hash when the two were last found in sync, or null; see {@link MemberAgreement}. */
    @Nullable
    Long agreedDepartedHash;

    /** The round in which the two were found in sync. */
    long agreedRound;

    /** The shards in which both have been shown, since that round, to hold the same writes of departed replicas. */
    final BitSet verifiedShards = new BitSet(0);

    /** The shards for which that is to be shown; see {@link DigestChecks}. */
    final BitSet shardsToVerify = new BitSet(0);

    Neighbor(NodeId node, long nowNanos, SendQueue queue, ContextReports reports) {
        this.node = node;
        this.queue = queue;
        this.backlog = new Backlog(queue);
        this.reports = reports;
        this.lastDeliveryNanos = nowNanos;
        this.nextSummaryNanos = nowNanos;
        this.nextShardHashesNanos = nowNanos;
        this.nextDigestsNanos = nowNanos;
        this.nextQueryNanos = nowNanos;
    }

    /** Returns whether this node has nothing to send to the neighbor, to ask it, or to fetch from it. */
    boolean isIdle() {
        return !isUnreachable
                && !awaitsSummary
                && queue.isEmpty()
                && backlog.isEmpty()
                && shardsToVerify.isEmpty()
                && reports.shardsToQuery.isEmpty()
                && reports.awaitedShards().isEmpty();
    }

    /**
     * Hurries dots that a caller waits for. The neighbor is asked for those that are not on their way from this node,
     * because it has probably received them from another.
     */
    void ensureDelivery(int shard, CausalContext dots) {
        if (dots.leq(queue.seenDots(shard))) {
            return;
        }
        queue.skipGap();
        if (!queue.willHave(shard, dots)) {
            reports.shardsToQuery.set(shard);
            if (!isLink) {
                backlog.add(shard, dots);
            }
        }
    }

    void markMayDiffer() {
        mayDiffer = true;
        quietRounds = 0;
    }

    void scheduleSummaryNow(long nowNanos) {
        quietRounds = 0;
        nextSummaryNanos = nowNanos;
    }

    void onContextReported(long nowNanos, int shard, long round, CausalContext context) {
        queue.markSeen(shard, context);
        reports.add(shard, new ContextReports.Report(round, context, nowNanos));
    }

    /** Notes that the neighbor's shard had the same hash as this node's, which has the given context. */
    void onShardEqual(long nowNanos, int shard, long round, CausalContext context) {
        onContextReported(nowNanos, shard, round, context);
        onVerified(shard, round);
    }

    /** Notes that the writes of departed replicas were equal once the report of this round had arrived. */
    void onVerified(int shard, long round) {
        if (round >= agreedRound) {
            verifiedShards.set(shard);
        }
    }
}
