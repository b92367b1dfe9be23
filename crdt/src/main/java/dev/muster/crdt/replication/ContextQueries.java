package dev.muster.crdt.replication;

import dev.muster.crdt.causal.Key;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Queries neighbors for their causal contexts. Lost queries are not retried here; a component schedules them again if
 * it still needs a reply. A query's ID is negative and encodes its round and shard, whereas reads use positive IDs.
 */
final class ContextQueries {
    /** Once this many queries have been sent in a tick, no further neighbor is queried. */
    private static final int MAX_QUERIES_PER_TICK = 256;

    /** The IDs below this one belong to the challenges of {@link DurableKeyWriter}. */
    static final long MIN_QUERY_ID = Long.MIN_VALUE / 2;

    private ContextQueries() {}

    static long queryId(long round, int shard) {
        return ~(round * Key.SHARDS + shard);
    }

    /** Sends the scheduled queries, to each neighbor at most once per interval. */
    static void sendDueQueries(
            long nowNanos, long intervalNanos, Collection<Neighbor> neighbors, List<AddressedMessage> outgoing) {
        int limit = outgoing.size() + MAX_QUERIES_PER_TICK;
        List<Neighbor> due = neighbors.stream()
                .filter(neighbor ->
                        !neighbor.reports.shardsToQuery.isEmpty() && nowNanos - neighbor.nextQueryNanos >= 0)
                .sorted(Comparator.comparingLong(neighbor -> neighbor.nextQueryNanos - nowNanos))
                .toList();
        for (Neighbor neighbor : due) {
            if (outgoing.size() < limit) {
                neighbor.nextQueryNanos = nowNanos + intervalNanos;
                long round = neighbor.reports.startRound();
                neighbor.reports.shardsToQuery.stream()
                        .forEach(shard -> outgoing.add(new AddressedMessage(
                                neighbor.node, new ReplicationMessage.ContextQuery(queryId(round, shard), shard))));
                neighbor.reports.shardsToQuery.clear();
            }
        }
    }

    /** Records the reported context if the reply belongs to one of this class's queries. */
    static void onContextReply(long nowNanos, Neighbor from, ReplicationMessage.ContextReply reply, JoinTracker join) {
        if (reply.queryId() < 0 && reply.queryId() >= MIN_QUERY_ID) {
            int shard = (int) (~reply.queryId() % Key.SHARDS);
            long round = ~reply.queryId() / Key.SHARDS;
            from.onContextReported(nowNanos, shard, round, reply.context());
            if (round != ContextReports.NO_ROUND) {
                from.reports.shardsToQuery.clear(shard);
                from.queue.setNeighborJoining(reply.isJoining());
                join.onContextReply(from.node, shard, reply);
            }
        }
    }
}
