package dev.muster.crdt.replication;

import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.keyspace.Settled;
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
final class Sessions {
    /** The most parts that all waiting sessions may lack together. A session whose token does not fit fails at once. */
    static final int MOST_PARTS = 1024;

    private static final int MOST_DOUBLINGS = 3;

    private final Keyspace keyspace;
    private final Comparison comparison;
    private final GarbageCollection garbageCollection;
    private final long patienceNanos;
    private List<Session> waiting = new ArrayList<>();
    private int parts;
    private final List<Outcome> ended = new ArrayList<>();

    /** By shard: whose turn it was to be asked, and when it is the next one's. */
    private final TreeMap<Integer, Turn> turns = new TreeMap<>();

    /**
     * One that waits.
     *
     * @param missing by shard: what was not here when last looked at
     * @param needed how many shards the token names
     */
    private record Session(long number, Map<Integer, CausalContext> missing, int needed, long deadlineNanos) {
        /** A node that was never level with the others may lack what tokens no longer name, as everybody else has it. */
        Outcome outcome(boolean isLevel, boolean isLost) {
            return new Outcome(number, needed - missing.size(), isLevel ? needed : needed + 1, isLost);
        }
    }

    private record Turn(int number, long untilNanos) {}

    Sessions(Keyspace keyspace, Comparison comparison, GarbageCollection garbageCollection, long retransmitNanos) {
        this.keyspace = keyspace;
        this.comparison = comparison;
        this.garbageCollection = garbageCollection;
        this.patienceNanos = retransmitNanos / 2;
    }

    void catchUp(long number, SessionToken token, long deadlineNanos) {
        Session session = new Session(number, token.seen(), token.seen().size(), deadlineNanos);
        if (parts + session.needed > MOST_PARTS) {
            ended.add(session.outcome(true, false));
        } else {
            parts += session.needed;
            waiting.add(session);
        }
    }

    void tick(long nowNanos, Collection<Neighbour> neighbours, List<Send> sends) {
        List<Session> rest = new ArrayList<>();
        Map<Integer, CausalContext> missing = new TreeMap<>();
        parts = 0;
        for (Session before : waiting) {
            Session session = new Session(before.number, missing(before.missing), before.needed, before.deadlineNanos);
            boolean isLost = session.missing.values().stream()
                    .anyMatch(dots -> dots.replicas().stream().anyMatch(garbageCollection::isGone));
            Outcome outcome = session.outcome(garbageCollection.settled() != null, isLost);
            if (outcome.reached() == outcome.needed() || isLost || nowNanos - session.deadlineNanos >= 0) {
                ended.add(outcome);
            } else {
                rest.add(session);
                parts += Math.max(1, session.missing.size());
                session.missing.forEach((shard, dots) -> missing.merge(shard, dots, CausalContext::union));
            }
        }
        waiting = rest;
        turns.keySet().retainAll(missing.keySet());
        if (!neighbours.isEmpty()) {
            missing.forEach((shard, dots) -> ask(nowNanos, shard, dots.replicas(), neighbours, sends));
        }
    }

    /** The sessions that have ended since the last time. */
    List<Outcome> ended() {
        List<Outcome> outcomes = List.copyOf(ended);
        ended.clear();
        return outcomes;
    }

    private Map<Integer, CausalContext> missing(Map<Integer, CausalContext> wanted) {
        Settled settled = garbageCollection.settled();
        Map<Integer, CausalContext> missing = new TreeMap<>();
        wanted.forEach((shard, dots) -> {
            CausalContext seen = keyspace.shard(shard).context();
            CausalContext rest = settled == null ? dots.subtract(seen) : settled.missing(dots, seen);
            if (!rest.isEmpty()) {
                missing.put(shard, rest);
            }
        });
        return missing;
    }

    /** Whoever wrote what is missing, and then the others in turn: it may be gone or out of reach. */
    private void ask(long nowNanos, int shard, List<Long> writers, Collection<Neighbour> neighbours, List<Send> sends) {
        Turn last = turns.get(shard);
        if (last != null && nowNanos - last.untilNanos < 0) {
            return;
        }
        int number = last == null ? 0 : last.number + 1;
        turns.put(shard, new Turn(number, nowNanos + (patienceNanos << Math.min(MOST_DOUBLINGS, number))));
        List<Neighbour> order = new ArrayList<>(neighbours);
        order.sort(
                (one, other) -> Boolean.compare(writers.contains(other.node.uid()), writers.contains(one.node.uid())));
        comparison.ask(nowNanos, order.get(number % order.size()), shard, 0, sends);
    }
}
