package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Queries neighbors for their causal contexts when a component cannot wait for anti-entropy to report them. Lost
 * queries are not retried here; the component schedules them again if it still needs a reply. The query IDs are -1 to
 * -256, one per shard, whereas reads use positive IDs.
 */
final class ContextQueries {
    /** Once this many queries have been sent in a tick, no further neighbor is queried. */
    private static final int MAX_QUERIES_PER_TICK = 256;

    private ContextQueries() {}

    /** Sends the scheduled queries, to each neighbor at most once per interval. */
    static void sendDueQueries(
            long nowNanos, long intervalNanos, Collection<Neighbor> neighbors, List<AddressedMessage> outgoing) {
        int limit = outgoing.size() + MAX_QUERIES_PER_TICK;
        List<Neighbor> due = neighbors.stream()
                .filter(neighbor -> !neighbor.shardsToQuery.isEmpty() && nowNanos - neighbor.nextQueryNanos >= 0)
                .sorted(Comparator.comparingLong(neighbor -> neighbor.nextQueryNanos - nowNanos))
                .toList();
        for (Neighbor neighbor : due) {
            if (outgoing.size() < limit) {
                neighbor.nextQueryNanos = nowNanos + intervalNanos;
                neighbor.shardsToQuery.stream()
                        .forEach(shard -> outgoing.add(new AddressedMessage(
                                neighbor.node, new ReplicationMessage.ContextQuery(~shard, shard))));
                neighbor.shardsToQuery.clear();
            }
        }
    }

    /** Records the reported context if the reply belongs to one of this class's queries. */
    static void onContextReply(Neighbor from, ReplicationMessage.ContextReply reply) {
        if (reply.queryId() < 0 && reply.queryId() >= -Key.SHARDS) {
            int shard = (int) ~reply.queryId();
            CausalContext acknowledged = from.seenDots(shard);
            from.onContextReported(shard, reply.context());
            from.markSeen(shard, acknowledged);
            from.shardsToQuery.clear(shard);
        }
    }
}
