package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Asks neighbors what they have seen of shards, for those who cannot wait until a comparison tells. Who still wants to know after a loss puts
 * the question again. Their numbers are -1 to -256, by shard; those of reads are positive.
 */
final class ContextQueries {
    /** No further neighbor is asked in a tick once so many are sent. */
    private static final int MAX_QUERIES_PER_TICK = 256;

    private ContextQueries() {}

    /** Sends the open questions, to each neighbor at most once in an interval. */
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

    /** Takes the answer if it is to one of these questions. */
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
