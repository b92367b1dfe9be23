package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.replication.ReplicationMessage.DigestMismatch;
import dev.muster.crdt.replication.ReplicationMessage.DigestQuery;
import dev.muster.crdt.replication.ReplicationMessage.DigestReply;
import dev.muster.membership.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;

/**
 * Finds <em>stale</em> writes: those that are live on a node although it has the dot that replaced them. That can
 * happen when a record is discarded just as a member joins.
 *
 * <p>Two nodes compare a hash of their live writes among the dots that both have. Each leaves out what was replaced by
 * dots that the other lacks, so the hashes match while both keep writing and deleting. If they differ, each node
 * {@linkplain ShardTransfer sweeps} the other's shard. If the dots have too many runs for one message, the comparison
 * continues where the reply has ended.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class DigestChecks {
    private static final int TIMEOUT_RETRANSMITS = 8;

    /**
     * A query that waits for its reply.
     *
     * @param dots all dots that remain to be compared, of which the query may have only the first
     * @param round the round of the neighbor's last report that had arrived when the comparison began
     */
    private record Check(NodeId node, int shard, Shard version, CausalContext dots, long round, long sentNanos) {}

    private final Keyspace keyspace;
    private final MemberAgreement agreement;
    private final int maxRuns;
    private final long timeoutNanos;
    private final TreeMap<Long, Check> checks = new TreeMap<>();
    private long lastQueryId;

    DigestChecks(Keyspace keyspace, MemberAgreement agreement, ReplicationLimits limits, long retransmitNanos) {
        this.keyspace = keyspace;
        this.agreement = agreement;
        this.maxRuns = limits.contextRuns();
        this.timeoutNanos = TIMEOUT_RETRANSMITS * retransmitNanos;
    }

    /** Starts the checks that {@link MemberAgreement#verifyOrQuery} has asked for, once the reports have arrived. */
    void tick(long nowNanos, Collection<Neighbor> neighbors, List<AddressedMessage> outgoing) {
        while (!checks.isEmpty() && nowNanos - checks.firstEntry().getValue().sentNanos >= timeoutNanos) {
            checks.pollFirstEntry();
        }
        for (Neighbor neighbor : neighbors) {
            for (int shard = neighbor.shardsToVerify.nextSetBit(0);
                    shard >= 0;
                    shard = neighbor.shardsToVerify.nextSetBit(shard + 1)) {
                if (neighbor.reports.arrivedRound(shard) >= neighbor.agreedRound
                        && !neighbor.queue.isTransferring(shard)) {
                    neighbor.shardsToVerify.clear(shard);
                    start(nowNanos, neighbor, shard, agreement.departedDots(keyspace.shard(shard)), outgoing);
                }
            }
        }
    }

    boolean isIdle() {
        return checks.isEmpty();
    }

    /** Compares the writes that have one of the dots, which must include those of the departed replicas. */
    void start(long nowNanos, Neighbor with, int shard, CausalContext dots, List<AddressedMessage> outgoing) {
        query(nowNanos, with, shard, dots, with.reports.arrivedRound(shard), outgoing);
    }

    private void query(
            long nowNanos, Neighbor with, int shard, CausalContext dots, long round, List<AddressedMessage> outgoing) {
        Shard version = keyspace.shard(shard);
        CausalContext compared = withoutReplacedBeyond(version, dots, with.queue.seenDots(shard));
        checks.put(++lastQueryId, new Check(with.node, shard, version, compared, round, nowNanos));
        outgoing.add(new AddressedMessage(
                with.node,
                new DigestQuery(lastQueryId, shard, version.context().tail(maxRuns), compared.head(maxRuns))));
    }

    private static CausalContext withoutReplacedBeyond(Shard version, CausalContext dots, CausalContext otherContext) {
        return dots.subtract(version.replacedBy(version.context().subtract(otherContext)));
    }

    void onQuery(Neighbor from, DigestQuery query, List<AddressedMessage> outgoing) {
        Shard shard = keyspace.shard(query.shard());
        CausalContext compared = withoutReplacedBeyond(shard, query.dots().intersect(shard.context()), query.context())
                .head(maxRuns);
        outgoing.add(new AddressedMessage(
                from.node, new DigestReply(query.queryId(), compared, shard.hashOfWritesIn(compared))));
    }

    void onReply(long nowNanos, Neighbor from, DigestReply reply, List<AddressedMessage> outgoing) {
        Check check = checks.remove(reply.queryId());
        if (check == null || !check.node.equals(from.node)) {
            return;
        }
        if (check.version.hashOfWritesIn(reply.dots()) != reply.hash()) {
            from.queue.addSweep(check.shard);
            outgoing.add(new AddressedMessage(from.node, new DigestMismatch(check.shard)));
            return;
        }
        CausalContext covered = reply.dots().runCount() < maxRuns ? check.dots.head(maxRuns) : reply.dots();
        CausalContext rest = covered.isEmpty() ? covered : check.dots.subtract(check.dots.upTo(lastDotOf(covered)));
        if (rest.isEmpty()) {
            from.onVerified(check.shard, check.round);
        } else {
            query(nowNanos, from, check.shard, rest, check.round, outgoing);
        }
    }

    private static Dot lastDotOf(CausalContext dots) {
        long replica = Collections.max(dots.replicas());
        return new Dot(replica, dots.last(replica));
    }
}
