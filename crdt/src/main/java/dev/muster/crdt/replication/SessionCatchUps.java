package dev.muster.crdt.replication;

import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.retry.Backoff;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks client sessions that are waiting for this node to receive the writes that their tokens cover. Those writes are
 * usually already in flight. Any that are still missing at the next tick are fetched once per shard for all waiting
 * sessions, so forged tokens cost little.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class SessionCatchUps {
    /**
     * The limit on awaited shards, summed over all waiting sessions. A session that would exceed it fails immediately.
     */
    static final int MAX_AWAITED_SHARDS = 1024;

    private static final int MAX_BACKOFF_DOUBLINGS = 3;

    private final Keyspace keyspace;
    private final ShardFetches fetches;
    private final CrdtGarbageCollector garbageCollector;
    private final Backoff retryBackoff;
    private List<WaitingSession> waiting = new ArrayList<>();
    private int awaitedShards;
    private final List<WaitOutcome> finished = new ArrayList<>();

    /** The latest fetch attempt for each shard, with the time at which the next neighbor is tried. */
    private final TreeMap<Integer, FetchAttempt> fetchAttempts = new TreeMap<>();

    /**
     * A session that is waiting to catch up.
     *
     * @param missing the dots that were missing at the last check, by shard
     * @param needed the number of shards that the token covers
     */
    private record WaitingSession(long requestId, Map<Integer, CausalContext> missing, int needed, long deadlineNanos) {
        /**
         * Never succeeds on a node that has not been in sync with all members yet, because tokens omit the writes of
         * settled replicas, which such a node may lack.
         */
        WaitOutcome toOutcome(boolean isInSync, boolean isLost) {
            return new WaitOutcome(requestId, needed - missing.size(), isInSync ? needed : needed + 1, isLost);
        }
    }

    private record FetchAttempt(int attempt, long retryAtNanos) {}

    SessionCatchUps(
            Keyspace keyspace, ShardFetches fetches, CrdtGarbageCollector garbageCollector, long retransmitNanos) {
        this.keyspace = keyspace;
        this.fetches = fetches;
        this.garbageCollector = garbageCollector;
        this.retryBackoff = Backoff.doubling(retransmitNanos / 2, MAX_BACKOFF_DOUBLINGS);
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

    boolean isWaiting() {
        return !waiting.isEmpty();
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

    /** Returns the outcomes of the sessions that have finished since the previous call. */
    List<WaitOutcome> drainOutcomes() {
        List<WaitOutcome> outcomes = List.copyOf(finished);
        finished.clear();
        return outcomes;
    }

    private Map<Integer, CausalContext> findMissingDots(Map<Integer, CausalContext> required) {
        Map<Integer, CausalContext> missing = new TreeMap<>();
        required.forEach((shard, dots) -> {
            CausalContext remaining = dots.subtract(keyspace.shard(shard).context());
            if (!remaining.isEmpty()) {
                missing.put(shard, remaining);
            }
        });
        return missing;
    }

    /**
     * Fetches the shard from the authors of the missing writes first, and then from the other neighbors in turn,
     * because an author may be unreachable or gone.
     */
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
        fetchAttempts.put(shard, new FetchAttempt(attempt, nowNanos + retryBackoff.delayNanos(attempt + 1)));
        List<Neighbor> order = new ArrayList<>(neighbors);
        order.sort((left, right) ->
                Boolean.compare(writers.contains(right.node.uid()), writers.contains(left.node.uid())));
        fetches.askUnlessDelivering(nowNanos, order.get(attempt % order.size()), shard, outgoing);
    }
}
