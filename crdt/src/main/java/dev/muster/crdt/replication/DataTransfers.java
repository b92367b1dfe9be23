package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Tracks requests that wait for all the data to move between this node and its peers, whoever wrote it. Not thread
 * safe; only the replicator uses it.
 */
public final class DataTransfers {
    /** What a request waits for. */
    public enum Goal {
        /**
         * This node has what each reachable peer had, and all that the other peers reported before they fell silent.
         */
        RECEIVED,

        /** The same, but the timeout starts again whenever data arrives. A joining node waits for this. */
        JOINED,

        /**
         * Each reachable peer that is not known to be leaving has what this node had. One is not enough, because it may
         * be about to leave too.
         */
        HELD_BY_REMAINING,

        /** Every peer has what this node had. */
        HELD_BY_ALL;

        private boolean isIncoming() {
            return this == RECEIVED || this == JOINED;
        }
    }

    /** A peer that a request has involved, and the round from which its reports count. */
    private record Source(Neighbor peer, long round) {}

    private final class Request {
        final long id;
        final Goal goal;
        final long timeoutNanos;
        /** This node's contexts at the start. */
        final List<CausalContext> contexts = IntStream.range(0, Key.SHARDS)
                .mapToObj(shard -> keyspace.shard(shard).context())
                .toList();

        final SortedMap<NodeId, Source> sources = new TreeMap<>();
        /** The number of shards that each peer has yet to send or confirm, if there are any. */
        final SortedMap<NodeId, Integer> missingShards = new TreeMap<>();

        long sinceNanos;

        Request(long nowNanos, long id, Goal goal, Duration timeout) {
            this.id = id;
            this.goal = goal;
            this.timeoutNanos = timeout.toNanos();
            this.sinceNanos = nowNanos;
        }
    }

    private final Keyspace keyspace;
    private final JoinTracker join;
    private final Consumer<String> warnings;
    private final List<Request> waiting = new ArrayList<>();

    DataTransfers(Keyspace keyspace, JoinTracker join, Consumer<String> warnings) {
        this.join = join;
        this.keyspace = keyspace;
        this.warnings = warnings;
    }

    void add(long nowNanos, long requestId, Goal goal, Duration timeout) {
        waiting.add(new Request(nowNanos, requestId, goal, timeout));
    }

    boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** Asks the peers for their contexts of the shards that are still awaited, and returns the finished requests. */
    List<WaitOutcome> tick(long nowNanos, List<Neighbor> peers, Collection<NodeId> members) {
        List<WaitOutcome> outcomes = new ArrayList<>();
        waiting.removeIf(request -> {
            WaitOutcome outcome = check(request, peers);
            if (outcome.reached() >= outcome.needed()) {
                warnOfLostSources(request, members);
            } else if (nowNanos - request.sinceNanos < request.timeoutNanos) {
                return false;
            }
            return outcomes.add(outcome);
        });
        return outcomes;
    }

    private WaitOutcome check(Request request, List<Neighbor> peers) {
        request.missingShards.clear();
        int asked = 0;
        for (Neighbor peer : peers) {
            if (isAsked(request, peer)) {
                asked++;
                int missing = request.goal.isIncoming() ? countUnreceived(request, peer) : countUnheld(request, peer);
                if (missing > 0) {
                    request.missingShards.put(peer.node, missing);
                }
            }
        }
        int reached = asked - request.missingShards.size();
        boolean lacksSource = request.goal.isIncoming() && !peers.isEmpty() && (asked == 0 || !join.hasJoined());
        return new WaitOutcome(request.id, reached, lacksSource ? Math.max(asked, reached + 1) : asked, false);
    }

    private static boolean isAsked(Request request, Neighbor peer) {
        return switch (request.goal) {
            case RECEIVED, JOINED ->
                !peer.isUnreachable
                        || (request.sources.containsKey(peer.node)
                                && !peer.reports.awaitedShards().isEmpty());
            case HELD_BY_REMAINING -> !peer.isUnreachable && !peer.isLeaving;
            case HELD_BY_ALL -> true;
        };
    }

    private int countUnreceived(Request request, Neighbor peer) {
        Source source =
                request.sources.computeIfAbsent(peer.node, first -> new Source(peer, peer.reports.startRound()));
        int missing = peer.reports.countUnconfirmedShards(source.round);
        if ((missing > 0 || !join.hasJoined())
                && request.goal == Goal.JOINED
                && peer.lastDeliveryNanos - request.sinceNanos > 0) {
            request.sinceNanos = peer.lastDeliveryNanos;
        }
        return missing;
    }

    private static int countUnheld(Request request, Neighbor peer) {
        int missing = 0;
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            if (!request.contexts.get(shard).leq(peer.queue.heldDots(shard))) {
                peer.ensureDelivery(shard, request.contexts.get(shard));
                missing++;
            }
        }
        return missing;
    }

    private void warnOfLostSources(Request request, Collection<NodeId> members) {
        request.sources.forEach((node, source) -> {
            int shardCount = source.peer.reports.awaitedShards().size();
            if (shardCount > 0 && !members.contains(node)) {
                warnings.accept("The member [" + node + "] went before this node had received its replicated data of ["
                        + shardCount
                        + "] shards. What no other member has is lost, unless it is durable or handed over");
            }
        });
    }

    void reportWaits(SlowWaits waits) {
        for (Request request : waiting) {
            if (request.missingShards.isEmpty()) {
                continue;
            }
            waits.add(
                    request.id,
                    request.goal.isIncoming()
                            ? "the replicated data of other members (shards by member: " + request.missingShards + ")"
                            : "other members to have its replicated data (shards by member: " + request.missingShards
                                    + ")");
        }
    }
}
