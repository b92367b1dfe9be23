package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.causal.Fingerprint;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.replication.ReplicationMessage.ShardHashes;
import dev.muster.crdt.replication.ReplicationMessage.Summary;
import dev.muster.membership.retry.Backoff;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The anti-entropy protocol, which finds the shards in which this node and a neighbor differ. {@link ShardFetches} and
 * {@link DigestChecks} repair what delta propagation missed, and {@link ReplicationMessage} describes the exchange.
 *
 * <p>In a small cluster, a mismatch must appear in two consecutive summaries before it is investigated, because a single one is usually a
 * write in flight. Only peers compare their data. Other members exchange summaries only until they are in sync about
 * departed replicas.
 *
 * <p>A node with many neighbors has a budget for its summaries, and gets in sync with all members only when it needs to.
 * It also waits after a change of members, so that changes that come together share one round.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class CrdtAntiEntropy {
    private static final int MAX_INTERVAL_DOUBLINGS = 2;
    private static final int SALT_BOUND = 1 << 15;

    /** The departed hash of a node that has yet to merge the durable log. It matches no other. */
    private static final long RESTORING_HASH = 0;

    /**
     * The summary interval doubles after this many rounds without a difference, and doubles again after twice as many.
     */
    private static final int QUIET_ROUNDS_PER_DOUBLING = 4;

    /** Busy shards always differ, so their digests are compared only once in this many summary intervals, and with many neighbors once in this many comparisons. */
    private static final int INTERVALS_PER_DIGEST_CHECK = 5;

    /** The summary interval grows by its own length for each further group of this many neighbors. */
    private static final int NEIGHBORS_PER_INTERVAL = 8;

    private static final int MAX_INTERVAL_FACTOR = 8;
    private static final int SUMMARIES_PER_INTERVAL = 4;

    /** A node with many neighbors compares its data with one peer in this many summary intervals. */
    private static final int INTERVALS_PER_COMPARISON = 2;

    /** The hash of a summary that only reports the departed hash. */
    private static final long NO_COMPARISON = 0;

    private final Keyspace keyspace;
    private final JoinTracker join;
    private final CrdtGarbageCollector garbageCollector;
    private final MemberAgreement agreement;
    private final ShardFetches fetches;
    private final DigestChecks digests;
    private final RandomGenerator random;
    private final long summaryIntervalNanos;
    private final Backoff summaryBackoff;
    private final long recheckNanos;
    /** The neighbor whose summary is due longest, if the budget allows one in this tick. */
    private @Nullable Neighbor neighborInTurn;

    /** Whether a caller or the durable log waits for all members to be in sync. */
    private boolean hasWaiter;

    /** The budget has a summary left unless this time is more than a summary interval ahead. */
    private long budgetUsedUntilNanos;

    /** Until this time, further changes of the members are likely, and would undo an agreement. */
    private long settlesAtNanos;

    private long nextComparisonNanos;
    private boolean isComparisonDue;
    private long comparisonsSinceDigests;

    private int peerFactor = 1;
    private int memberFactor = 1;

    CrdtAntiEntropy(
            Keyspace keyspace,
            MemberAgreement agreement,
            JoinTracker join,
            CrdtGarbageCollector garbageCollector,
            ShardFetches fetches,
            DigestChecks digests,
            CrdtSettings settings,
            RandomGenerator random) {
        this.keyspace = keyspace;
        this.agreement = agreement;
        this.join = join;
        this.garbageCollector = garbageCollector;
        this.fetches = fetches;
        this.digests = digests;
        this.random = random;
        this.summaryIntervalNanos = settings.digestInterval().toNanos();
        this.summaryBackoff = Backoff.doubling(summaryIntervalNanos, MAX_INTERVAL_DOUBLINGS);
        this.recheckNanos = settings.retransmitAfter().toNanos() / 2;
    }

    /** Returns whether a node can afford a summary to each of this many neighbors at every event. */
    static boolean isFewEnough(int neighborCount) {
        return neighborCount <= NEIGHBORS_PER_INTERVAL;
    }

    private static int intervalFactor(long neighborCount) {
        return (int) Math.min(MAX_INTERVAL_FACTOR, 1 + Math.max(0, neighborCount - 1) / NEIGHBORS_PER_INTERVAL);
    }

    /**
     * Schedules the summaries that restore the agreement. Others wait for a node that has not caught up and for the first
     * member, so these two never delay theirs.
     */
    void onMembersChanged(long nowNanos, Collection<Neighbor> neighbors) {
        memberFactor = intervalFactor(neighbors.size());
        peerFactor = intervalFactor(
                neighbors.stream().filter(neighbor -> neighbor.isPeer).count());
        settlesAtNanos = nowNanos + (memberFactor - 1) * summaryIntervalNanos;
        for (Neighbor neighbor : neighbors) {
            // A peer that is due already keeps its place in the rotation.
            if (memberFactor == 1 || neighbor.nextSummaryNanos - nowNanos > 0) {
                neighbor.scheduleSummaryNow(nowNanos);
            }
        }
    }

    private boolean isAwaited() {
        return hasWaiter
                || !join.hasJoined()
                || garbageCollector.settledReplicas() == null
                || agreement.isFirstMember();
    }

    /** Returns whether this node tries to get in sync with every member. */
    boolean needsAgreement() {
        return memberFactor == 1 || isAwaited() || garbageCollector.needsAgreement();
    }

    /**
     * Chooses the neighbor that may get a summary in this tick. Under steady writes, deltas that are still in flight make
     * replicas differ, so each comparison takes four messages. A node with many neighbors therefore compares its data at a
     * fixed rate, in rotation, and sends four summaries per interval while it needs to get in sync.
     *
     * @param hasWaiter whether a caller or the durable log waits for all members to be in sync
     */
    void beginTick(long nowNanos, Collection<Neighbor> neighbors, boolean hasWaiter) {
        if (hasWaiter && !this.hasWaiter) {
            neighbors.stream()
                    .filter(neighbor -> memberFactor > 1 && !agreement.isInSync(neighbor))
                    .forEach(neighbor -> neighbor.scheduleSummaryNow(nowNanos));
        }
        this.hasWaiter = hasWaiter;
        neighborInTurn = null;
        if (memberFactor == 1 || budgetUsedUntilNanos - nowNanos < 0) {
            budgetUsedUntilNanos = nowNanos;
        }
        if (memberFactor == 1 || nextComparisonNanos - nowNanos < 0) {
            nextComparisonNanos = nowNanos;
        }
        isComparisonDue = nextComparisonNanos == nowNanos;
        boolean isSettled = nowNanos - settlesAtNanos >= 0;
        if (memberFactor > 1 && budgetUsedUntilNanos - nowNanos < summaryIntervalNanos) {
            neighborInTurn = neighbors.stream()
                    .filter(neighbor -> isDue(nowNanos, neighbor) && !isExempt(neighbor))
                    .filter(neighbor -> (isComparisonDue && neighbor.isPeer)
                            || (isSettled && (isKnownToDisagree(neighbor) || mustGetInSync(neighbor))))
                    .min(Comparator.comparing((Neighbor neighbor) -> !isKnownToDisagree(neighbor))
                            .thenComparingLong(neighbor -> neighbor.nextSummaryNanos - nowNanos))
                    .orElse(null);
        }
    }

    private boolean isDue(long nowNanos, Neighbor neighbor) {
        return nowNanos - neighbor.nextSummaryNanos >= 0
                && (neighbor.isPeer || neighbor.awaitsSummary || mustGetInSync(neighbor));
    }

    private boolean mustGetInSync(Neighbor neighbor) {
        return needsAgreement() && !agreement.isInSync(neighbor);
    }

    /** Such a peer may have the last writes of a departed member, which nobody sends unasked. */
    private boolean isKnownToDisagree(Neighbor neighbor) {
        return neighbor.isPeer && neighbor.reportedDepartedHash != null && !agreement.isInSync(neighbor);
    }

    /** Answers need no budget, and neither does the agreement of a node for which others wait. */
    private boolean isExempt(Neighbor neighbor) {
        return memberFactor == 1 || neighbor.awaitsSummary || (isAwaited() && !agreement.isInSync(neighbor));
    }

    /**
     * Sends a summary if one is due.
     *
     * @param isRestoring whether this node has yet to merge the durable log, in which case its summary matches nothing
     */
    void tick(long nowNanos, Neighbor neighbor, boolean isRestoring, List<AddressedMessage> outgoing) {
        boolean isComparison = memberFactor == 1;
        if (neighbor.equals(neighborInTurn)) {
            budgetUsedUntilNanos += summaryIntervalNanos / SUMMARIES_PER_INTERVAL;
            if (isComparisonDue && neighbor.isPeer) {
                isComparison = true;
                comparisonsSinceDigests++;
                nextComparisonNanos = nowNanos + INTERVALS_PER_COMPARISON * summaryIntervalNanos;
            }
        } else if (!isDue(nowNanos, neighbor) || !isExempt(neighbor)) {
            return;
        }
        boolean isInSync = !isRestoring && agreement.isInSync(neighbor);
        if (!isInSync) {
            neighbor.quietRounds = 0;
        }
        scheduleNextSummary(nowNanos, neighbor, !isInSync && (isRestoring || isAwaited()));
        neighbor.awaitsSummary = false;
        neighbor.summarySalt = random.nextInt(1, SALT_BOUND);
        neighbor.summaryRound = neighbor.reports.startRound();
        long hash = isComparison && !isRestoring ? hashOf(currentShards(), neighbor.summarySalt) : NO_COMPARISON;
        long departedHash = isRestoring ? RESTORING_HASH : agreement.departedHash();
        outgoing.add(
                new AddressedMessage(neighbor.node, new Summary(neighbor.summarySalt, hash, departedHash, isInSync)));
    }

    private void scheduleNextSummary(long nowNanos, Neighbor neighbor, boolean isUrgent) {
        int factor =
                isUrgent || (neighbor.isPeer && neighbor.mayDiffer) ? 1 : neighbor.isPeer ? peerFactor : memberFactor;
        long interval = factor * summaryBackoff.delayNanos(1 + neighbor.quietRounds++ / QUIET_ROUNDS_PER_DOUBLING);
        neighbor.nextSummaryNanos = nowNanos + interval + random.nextLong(summaryIntervalNanos / 4 + 1);
    }

    private static long hashOf(List<Shard> shards, long salt) {
        long sum = 0;
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            sum += Fingerprint.of(shardNumber, shards.get(shardNumber).hash(salt));
        }
        return sum;
    }

    void onSummary(
            long nowNanos, Neighbor from, Summary summary, boolean isRestoring, List<AddressedMessage> outgoing) {
        boolean isAgreed = agreement.onHashReported(from, summary.departedHash());
        // The neighbor is waiting for this node's summary, which was lost or has not been sent yet.
        boolean isNeighborRestoring = summary.departedHash() == RESTORING_HASH && memberFactor > 1;
        boolean isSummaryAwaited = (isAgreed || isNeighborRestoring) && !summary.isInSync() && !isRestoring;
        if (from.isPeer && (summary.hash() != NO_COMPARISON || !isAgreed)) {
            compareData(nowNanos, from, summary, isAgreed, outgoing);
        }
        if (isSummaryAwaited) {
            from.awaitsSummary = true;
            from.nextSummaryNanos = nowNanos;
        }
    }

    private void compareData(
            long nowNanos, Neighbor from, Summary summary, boolean isAgreed, List<AddressedMessage> outgoing) {
        List<Shard> shards = currentShards();
        if (hashOf(shards, summary.salt()) == summary.hash()) {
            long round = isAgreed ? from.agreedRound : ContextReports.FIRST_ROUND;
            for (int shard = 0; shard < Key.SHARDS; shard++) {
                from.onShardEqual(nowNanos, shard, round, shards.get(shard).context());
            }
            from.mayDiffer = false;
            from.mismatchRounds = 0;
            from.hasSentShardHashes = false;
            scheduleNextSummary(nowNanos, from, false);
        } else if (!from.mayDiffer && memberFactor == 1) {
            from.markMayDiffer();
            from.nextSummaryNanos = nowNanos + recheckNanos;
        } else if (nowNanos - from.nextShardHashesNanos >= 0) {
            if (!isAgreed && memberFactor > 1) {
                from.markMayDiffer();
                from.nextSummaryNanos = nowNanos;
            }
            from.nextShardHashesNanos = nowNanos + summaryBackoff.delayNanos(++from.mismatchRounds) / 2;
            List<Long> hashes =
                    shards.stream().map(shard -> shard.hash(summary.salt())).toList();
            outgoing.add(new AddressedMessage(from.node, new ShardHashes(summary.salt(), hashes)));
        }
    }

    /** Applications write from other threads, so a comparison and its conclusion must use the same versions. */
    private List<Shard> currentShards() {
        List<Shard> shards = new ArrayList<>(Key.SHARDS);
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            shards.add(keyspace.shard(shard));
        }
        return shards;
    }

    void onShardHashes(long nowNanos, Neighbor from, ShardHashes theirs, List<AddressedMessage> outgoing) {
        from.markMayDiffer();
        long round = theirs.salt() == from.summarySalt ? from.summaryRound : ContextReports.FIRST_ROUND;
        // A first difference is usually a missed write, which the context shows.
        boolean areDigestsDue = from.hasSentShardHashes
                && nowNanos - from.nextDigestsNanos >= 0
                && (memberFactor == 1 || comparisonsSinceDigests >= INTERVALS_PER_DIGEST_CHECK);
        from.hasSentShardHashes = true;
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            Shard shard = keyspace.shard(shardNumber);
            if (shard.hash(theirs.salt()) == theirs.hashes().get(shardNumber)) {
                from.onShardEqual(nowNanos, shardNumber, round, shard.context());
                continue;
            }
            from.reports.shardsToQuery.set(shardNumber);
            if (from.reports.arrivedRound(shardNumber) == ContextReports.NO_ROUND
                    || fetches.isFetching(shardNumber)
                    || from.queue.isTransferring(shardNumber)) {
                continue;
            }
            if (areDigestsDue) {
                from.nextDigestsNanos = nowNanos + INTERVALS_PER_DIGEST_CHECK * summaryIntervalNanos;
                comparisonsSinceDigests = 0;
                digests.start(nowNanos, from, shardNumber, shard.context(), outgoing);
            }
        }
    }
}
