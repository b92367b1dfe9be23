package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Tracks requests that wait for all the data to move between this node and its peers, whoever wrote it. Not thread
 * safe; only the replicator uses it.
 */
public final class DataTransfers {
    /** What a request waits for. */
    public enum Goal {
        /** This node has what each reachable peer had. A joining node waits for this. */
        RECEIVED,
        /**
         * Each reachable peer that is not known to be leaving has what this node had. One is not enough, because it may
         * be about to leave too.
         */
        HELD_BY_REMAINING,
        /** Every peer has what this node had. */
        HELD_BY_ALL
    }

    /**
     * A waiting request.
     *
     * @param contexts this node's contexts at the start
     * @param doneShards for each peer, the shards that are known to have moved
     * @param firstReports for each peer, the first context that it has reported for each shard
     */
    private record Request(
            long id,
            Goal goal,
            long deadlineNanos,
            List<CausalContext> contexts,
            Map<NodeId, BitSet> doneShards,
            Map<NodeId, Map<Integer, CausalContext>> firstReports) {}

    private final Keyspace keyspace;
    private final List<Request> waiting = new ArrayList<>();

    DataTransfers(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    void add(long requestId, Goal goal, long deadlineNanos) {
        List<CausalContext> contexts = IntStream.range(0, Key.SHARDS)
                .mapToObj(shard -> keyspace.shard(shard).context())
                .toList();
        waiting.add(new Request(requestId, goal, deadlineNanos, contexts, new HashMap<>(), new HashMap<>()));
    }

    /** Asks the peers for their contexts of the shards that are still awaited, and returns the finished requests. */
    List<WaitOutcome> tick(long nowNanos, List<Neighbor> peers) {
        List<WaitOutcome> outcomes = new ArrayList<>();
        waiting.removeIf(request -> {
            List<Neighbor> asked = peers.stream()
                    .filter(peer -> switch (request.goal()) {
                        case RECEIVED -> !peer.isUnreachable;
                        case HELD_BY_REMAINING -> !peer.isUnreachable && !peer.isLeaving;
                        case HELD_BY_ALL -> true;
                    })
                    .toList();
            int needed = Math.max(asked.size(), request.goal() == Goal.RECEIVED ? Math.min(1, peers.size()) : 0);
            int reached = (int)
                    asked.stream().filter(peer -> checkOrQuery(request, peer)).count();
            return (reached >= needed || nowNanos - request.deadlineNanos() >= 0)
                    && outcomes.add(new WaitOutcome(request.id(), reached, needed, false));
        });
        return outcomes;
    }

    private boolean checkOrQuery(Request request, Neighbor peer) {
        BitSet done = request.doneShards().computeIfAbsent(peer.node, first -> new BitSet());
        for (int shard = done.nextClearBit(0); shard < Key.SHARDS; shard = done.nextClearBit(shard + 1)) {
            CausalContext awaited = request.goal() == Goal.RECEIVED
                    ? request.firstReports()
                            .computeIfAbsent(peer.node, first -> new HashMap<>())
                            .computeIfAbsent(shard, peer::reportedContext)
                    : null;
            if (awaited != null) {
                done.set(shard, awaited.leq(keyspace.shard(shard).context()));
            } else if (request.goal() != Goal.RECEIVED
                    && request.contexts().get(shard).leq(peer.seenDots(shard))) {
                done.set(shard);
            } else {
                peer.shardsToQuery.set(shard);
            }
        }
        return done.cardinality() == Key.SHARDS;
    }
}
