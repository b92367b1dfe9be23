package dev.muster.crdt.replication;

import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.keyspace.SettledReplicas;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Sessions that wait until this node has seen what they have. Mostly that is on its way already. What has not come with the next tick
 * is asked for, once for all who wait for a shard, so that tokens somebody made up cost little.
 *
 * <p>Not thread safe: the replicator owns it.
 */
final class SessionCatchUps {
    /** The most parts that all waiting sessions may lack together. A session whose token does not fit fails at once. */
    static final int MAX_AWAITED_SHARDS = 1024;

    private static final int MAX_BACKOFF_DOUBLINGS = 3;

    private final Keyspace keyspace;
    private final CrdtAntiEntropy antiEntropy;
    private final CrdtGarbageCollector garbageCollector;
    private final long retryIntervalNanos;
    private List<WaitingSession> waiting = new ArrayList<>();
    private int awaitedShards;
    private final List<WaitOutcome> finished = new ArrayList<>();

    /** By shard: whose turn it was to be asked, and when it is the next one's. */
    private final TreeMap<Integer, FetchAttempt> fetchAttempts = new TreeMap<>();

    /**
     * One that waits.
     *
     * @param missing by shard: what was not here when last looked at
     * @param needed how many shards the token names
     */
    private record WaitingSession(long requestId, Map<Integer, CausalContext> missing, int needed, long deadlineNanos) {
        /** A node that was never level with the others may lack what tokens no longer name, as everybody else has it. */
        WaitOutcome toOutcome(boolean isInSync, boolean isLost) {
            return new WaitOutcome(requestId, needed - missing.size(), isInSync ? needed : needed + 1, isLost);
        }
    }

    private record FetchAttempt(int attempt, long retryAtNanos) {}

    SessionCatchUps(
            Keyspace keyspace,
            CrdtAntiEntropy antiEntropy,
            CrdtGarbageCollector garbageCollector,
            long retransmitNanos) {
        this.keyspace = keyspace;
        this.antiEntropy = antiEntropy;
        this.garbageCollector = garbageCollector;
        this.retryIntervalNanos = retransmitNanos / 2;
    }

    void addCatchUp(long requestId, SessionToken token, long deadlineNanos) {
        WaitingSession waitingSession =
                new WaitingSession(requestId, token.seen(), token.seen().size(), deadlineNanos);
        if (awaitedShards + waitingSession.needed > MAX_AWAITED_SHARDS) {
            finished.add(waitingSession.toOutcome(true, false));
        } else {
            awaitedShards += waitingSession.needed;
            waiting.add(waitingSession);
        }
    }

    void tick(long nowNanos, Collection<Neighbor> neighbors, List<AddressedMessage> outgoing) {
        List<WaitingSession> remaining = new ArrayList<>();
        Map<Integer, CausalContext> missing = new TreeMap<>();
        awaitedShards = 0;
        for (WaitingSession before : waiting) {
            WaitingSession waitingSession = new WaitingSession(
                    before.requestId, findMissingDots(before.missing), before.needed, before.deadlineNanos);
            boolean isLost = waitingSession.missing.values().stream()
                    .anyMatch(dots -> dots.replicas().stream().anyMatch(garbageCollector::hasDepartedForGood));
            WaitOutcome outcome = waitingSession.toOutcome(garbageCollector.settledReplicas() != null, isLost);
            if (outcome.reached() == outcome.needed() || isLost || nowNanos - waitingSession.deadlineNanos >= 0) {
                finished.add(outcome);
            } else {
                remaining.add(waitingSession);
                awaitedShards += Math.max(1, waitingSession.missing.size());
                waitingSession.missing.forEach((shard, dots) -> missing.merge(shard, dots, CausalContext::union));
            }
        }
        waiting = remaining;
        fetchAttempts.keySet().retainAll(missing.keySet());
        if (!neighbors.isEmpty()) {
            missing.forEach(
                    (shard, dots) -> fetchFromNextNeighbor(nowNanos, shard, dots.replicas(), neighbors, outgoing));
        }
    }

    /** The sessions that have ended since the last time. */
    List<WaitOutcome> drainOutcomes() {
        List<WaitOutcome> outcomes = List.copyOf(finished);
        finished.clear();
        return outcomes;
    }

    private Map<Integer, CausalContext> findMissingDots(Map<Integer, CausalContext> required) {
        SettledReplicas settled = garbageCollector.settledReplicas();
        Map<Integer, CausalContext> missing = new TreeMap<>();
        required.forEach((shard, dots) -> {
            CausalContext seen = keyspace.shard(shard).context();
            CausalContext remaining = settled == null ? dots.subtract(seen) : settled.missingDots(dots, seen);
            if (!remaining.isEmpty()) {
                missing.put(shard, remaining);
            }
        });
        return missing;
    }

    /** Whoever wrote what is missing, and then the others in turn: it may be gone or out of reach. */
    private void fetchFromNextNeighbor(
            long nowNanos,
            int shard,
            List<Long> writers,
            Collection<Neighbor> neighbors,
            List<AddressedMessage> outgoing) {
        FetchAttempt last = fetchAttempts.get(shard);
        if (last != null && nowNanos - last.retryAtNanos < 0) {
            return;
        }
        int attempt = last == null ? 0 : last.attempt + 1;
        fetchAttempts.put(
                shard,
                new FetchAttempt(attempt, nowNanos + (retryIntervalNanos << Math.min(MAX_BACKOFF_DOUBLINGS, attempt))));
        List<Neighbor> order = new ArrayList<>(neighbors);
        order.sort((left, right) ->
                Boolean.compare(writers.contains(right.node.uid()), writers.contains(left.node.uid())));
        antiEntropy.fetchMissing(nowNanos, order.get(attempt % order.size()), shard, 0, outgoing);
    }
}
