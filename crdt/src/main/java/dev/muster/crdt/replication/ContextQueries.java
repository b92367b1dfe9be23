package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.replication.ReplicationMessage.BatchQuery;
import dev.muster.crdt.replication.ReplicationMessage.BatchReply;
import dev.muster.crdt.replication.ReplicationMessage.ContextQuery;
import dev.muster.crdt.replication.ReplicationMessage.ContextReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Queries neighbors for their causal contexts, and answers their queries. Lost queries are not retried here; a
 * component schedules them again if it still needs a reply. A query's ID is negative and encodes its round and shard,
 * whereas reads use positive IDs.
 *
 * <p>All shards are requested in one message, so that a repetition adds little to the load of a neighbor that is slow
 * to answer.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class ContextQueries {
    /** Once this many shards have been queried in a tick, no further neighbor is queried. */
    private static final int MAX_SHARDS_PER_TICK = 256;

    /** With many neighbors, the interval doubles with each query until the neighbor answers. */
    private static final int MAX_INTERVAL_DOUBLINGS = 4;

    /** The IDs below this one belong to the challenges of {@link DurableKeyWriter}. */
    static final long MIN_QUERY_ID = Long.MIN_VALUE / 2;

    private final Keyspace keyspace;
    private final JoinTracker join;
    private final int maxRuns;
    private final long intervalNanos;

    ContextQueries(Keyspace keyspace, JoinTracker join, ReplicationLimits limits, long intervalNanos) {
        this.keyspace = keyspace;
        this.join = join;
        this.maxRuns = limits.contextRuns();
        this.intervalNanos = intervalNanos;
    }

    static long queryId(long round, int shard) {
        return ~(round * Key.SHARDS + shard);
    }

    static long roundOf(long queryId) {
        return ~queryId / Key.SHARDS;
    }

    /** Sends the scheduled queries, to each neighbor at most once per interval. */
    void tick(long nowNanos, Collection<Neighbor> neighbors, List<AddressedMessage> outgoing) {
        neighbors.forEach(neighbor -> neighbor.backlog.scheduleQueries(neighbor.reports.shardsToQuery));
        List<Neighbor> due = neighbors.stream()
                .filter(neighbor ->
                        !neighbor.reports.shardsToQuery.isEmpty() && nowNanos - neighbor.nextQueryNanos >= 0)
                .sorted(Comparator.comparingLong(neighbor -> neighbor.nextQueryNanos - nowNanos))
                .toList();
        int queriedShards = 0;
        for (Neighbor neighbor : due) {
            if (queriedShards < MAX_SHARDS_PER_TICK) {
                List<Integer> shards =
                        neighbor.reports.shardsToQuery.stream().boxed().toList();
                outgoing.add(
                        new AddressedMessage(neighbor.node, new BatchQuery(neighbor.reports.startRound(), shards)));
                queriedShards += shards.size();
                int doublings = CrdtAntiEntropy.isFewEnough(neighbors.size())
                        ? 0
                        : Math.min(++neighbor.unansweredQueries, MAX_INTERVAL_DOUBLINGS);
                neighbor.nextQueryNanos = nowNanos + (intervalNanos << doublings);
                neighbor.reports.shardsToQuery.clear();
            }
        }
    }

    void onQuery(Neighbor from, ContextQuery query, List<AddressedMessage> outgoing) {
        outgoing.add(new AddressedMessage(from.node, reply(query.queryId(), query.shard())));
    }

    /**
     * Splits the replies into messages that stay within {@link ReplicationLimits#contextRuns}. Each reply counts as one
     * extra run, for its ID and its flag.
     */
    void onBatchQuery(Neighbor from, BatchQuery query, List<AddressedMessage> outgoing) {
        List<ContextReply> replies = new ArrayList<>();
        int runs = 0;
        for (int shard : query.shards()) {
            ContextReply reply = reply(queryId(query.round(), shard), shard);
            int addedRuns = reply.context().runCount() + 1;
            if (runs + addedRuns > maxRuns && !replies.isEmpty()) {
                outgoing.add(new AddressedMessage(from.node, new BatchReply(replies)));
                replies.clear();
                runs = 0;
            }
            replies.add(reply);
            runs += addedRuns;
        }
        outgoing.add(new AddressedMessage(from.node, new BatchReply(replies)));
    }

    private ContextReply reply(long queryId, int shard) {
        // A context with too many runs is truncated. It still covers this node's own writes, which have no gaps.
        CausalContext context = keyspace.shard(shard).context().tail(maxRuns);
        return new ContextReply(queryId, context, !join.hasJoined());
    }

    void onBatchReply(long nowNanos, Neighbor from, BatchReply batch) {
        if (from.unansweredQueries > 0 && from.nextQueryNanos - nowNanos > intervalNanos) {
            from.nextQueryNanos = nowNanos + intervalNanos;
        }
        from.unansweredQueries = 0;
        batch.replies().stream().filter(ContextQueries::isOwn).forEach(reply -> record(nowNanos, from, reply));
    }

    private static boolean isOwn(ContextReply reply) {
        return reply.queryId() < 0 && reply.queryId() >= MIN_QUERY_ID;
    }

    private void record(long nowNanos, Neighbor from, ContextReply reply) {
        int shard = (int) (~reply.queryId() % Key.SHARDS);
        long round = roundOf(reply.queryId());
        from.onContextReported(nowNanos, shard, round, reply.context());
        if (round != ContextReports.NO_ROUND) {
            from.reports.shardsToQuery.clear(shard);
            from.queue.setNeighborJoining(reply.isJoining());
            join.onContextReply(from.node, shard, reply);
            if (!reply.isJoining()) { // A joining node fetches its data from one member.
                from.backlog.onReported(shard);
            }
        }
    }
}
