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
         * A reachable peer that is not leaving has what this node had, if there is such a peer. A leaving node waits
         * for this.
         */
        HELD_BY_ONE,
        /** Every peer has what this node had. */
        HELD_BY_ALL
    }

    /**
     * A waiting request.
     *
     * @param contexts this node's contexts at the start
     * @param doneShards for each peer, the shards that are known to have moved
     */
    private record Request(
            long id, Goal goal, long deadlineNanos, List<CausalContext> contexts, Map<NodeId, BitSet> doneShards) {}

    private final Keyspace keyspace;
    private final List<Request> waiting = new ArrayList<>();

    DataTransfers(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    void add(long requestId, Goal goal, long deadlineNanos) {
        List<CausalContext> contexts = IntStream.range(0, Key.SHARDS)
                .mapToObj(shard -> keyspace.shard(shard).context())
                .toList();
        waiting.add(new Request(requestId, goal, deadlineNanos, contexts, new HashMap<>()));
    }

    /** Asks the peers for their contexts of the shards that are still awaited, and returns the finished requests. */
    List<WaitOutcome> tick(long nowNanos, List<Neighbor> peers) {
        List<WaitOutcome> outcomes = new ArrayList<>();
        waiting.removeIf(request -> {
            List<Neighbor> asked = peers.stream()
                    .filter(peer -> switch (request.goal()) {
                        case RECEIVED -> !peer.isUnreachable;
                        case HELD_BY_ONE -> !peer.isUnreachable && !peer.isLeaving;
                        case HELD_BY_ALL -> true;
                    })
                    .toList();
            int needed = switch (request.goal()) {
                case RECEIVED -> Math.max(asked.size(), Math.min(1, peers.size()));
                case HELD_BY_ONE -> Math.min(1, asked.size());
                case HELD_BY_ALL -> asked.size();
            };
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
            boolean isDone = request.goal() == Goal.RECEIVED
                    ? peer.hasConfirmed(
                            shard, CausalContext.EMPTY, keyspace.shard(shard).context())
                    : request.contexts().get(shard).leq(peer.seenDots(shard));
            (isDone ? done : peer.shardsToQuery).set(shard);
        }
        return done.cardinality() == Key.SHARDS;
    }
}
