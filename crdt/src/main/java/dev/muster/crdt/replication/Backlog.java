package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Keyspace;
import java.util.BitSet;
import java.util.TreeMap;

/**
 * Dots that a neighbor must get from this node, but has probably received from another member. They are queued only
 * after it has reported what it has. Not thread safe; only the replicator uses it.
 */
final class Backlog {
    private final SendQueue queue;
    private final TreeMap<Integer, CausalContext> dotsByShard = new TreeMap<>();

    Backlog(SendQueue queue) {
        this.queue = queue;
    }

    boolean isEmpty() {
        return dotsByShard.isEmpty();
    }

    void add(int shard, CausalContext dots) {
        if (!dots.leq(queue.seenDots(shard))) {
            dotsByShard.merge(shard, dots, CausalContext::union);
        }
    }

    /** Adds everything that this node has. */
    void addAll(Keyspace keyspace) {
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            add(shard, keyspace.shard(shard).context());
        }
    }

    /** Marks the shards for which a report is needed. */
    void scheduleQueries(BitSet shardsToQuery) {
        dotsByShard.entrySet().removeIf(entry -> entry.getValue().leq(queue.seenDots(entry.getKey())));
        dotsByShard.keySet().forEach(shardsToQuery::set);
    }

    /** Queues what the neighbor lacks. Call it after a report of the shard, unless the neighbor is still joining. */
    void onReported(int shard) {
        CausalContext dots = dotsByShard.remove(shard);
        if (dots != null) {
            queue.addUnlessInFlight(shard, dots);
            queue.skipGap();
        }
    }
}
