package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.membership.NodeId;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the replicator knows about one other node. What is owed to it is a set of dots, not the data, so a node that stays silent
 * costs some intervals a shard however much is written meanwhile. Not thread safe: the replicator owns it.
 */
final class Neighbour {
    /**
     * One message of deltas not yet acknowledged.
     *
     * @param dots owed dots it was sent for, by shard
     * @param contexts all dots whose effect it holds, by shard
     */
    record Flight(Map<Integer, CausalContext> dots, Map<Integer, CausalContext> contexts, long bytes) {}

    final NodeId node;
    final TreeMap<Integer, CausalContext> owed = new TreeMap<>();

    /** Whether changes and comparisons go to it; see {@link Overlay}. */
    boolean isPeer;
    /** It has seen these; by shard. */
    private final Map<Integer, CausalContext> seen = new HashMap<>();

    /** What it last said itself, by shard, since it has known the same of departed replicas as now. */
    private final Map<Integer, CausalContext> said = new HashMap<>();

    private final LinkedHashMap<Long, Flight> flights = new LinkedHashMap<>();
    private long flightBytes;
    private long lastNumber;

    long retransmitAtNanos;
    /** How many times in a row it let the time for an acknowledgement pass. */
    int silences;

    /** The shards of which it is to be asked what it has seen; see {@link Questions}. */
    final BitSet questions = new BitSet(0);
    /** When it may be asked that again. */
    long questionsAtNanos;

    /** When to ask it whether we differ. */
    long summaryAtNanos;
    /** Whether it is no peer, and waits to hear that we are level. */
    boolean awaitsSummary;
    /** When to tell it next how we differ. */
    long hashesAtNanos;
    /** How many times in a row we did, without having been equal in between. */
    int comparisons;
    /** Whether its last summary was other than ours, or there was none: twice in a row is no coincidence. */
    boolean isSuspect = true;
    /** How many summaries in a row told of no difference. */
    int calm;

    /** What it last said about departed replicas; null if nothing since the members changed. */
    private @Nullable Long departed;

    Neighbour(NodeId node, long nowNanos) {
        this.node = node;
        this.summaryAtNanos = nowNanos;
        this.hashesAtNanos = nowNanos;
        this.questionsAtNanos = nowNanos;
    }

    void suspect() {
        isSuspect = true;
        calm = 0;
    }

    /** The members have changed, and so has what somebody may lack of replicas that are gone. */
    void membersChanged(long nowNanos) {
        departed = null;
        said.clear();
        compareSoon(nowNanos);
    }

    void compareSoon(long nowNanos) {
        calm = 0;
        summaryAtNanos = nowNanos;
    }

    void owe(int shard, CausalContext dots) {
        CausalContext missing = dots.subtract(seen(shard));
        if (!missing.isEmpty()) {
            owed.merge(shard, missing, CausalContext::union);
        }
    }

    /** It has all of these, beside what it had. */
    void hasSeen(int shard, CausalContext dots) {
        seen.merge(shard, dots, CausalContext::union);
        noLongerOwe(shard, dots);
    }

    /** It said itself what it has: we may have thought it had more. */
    void says(int shard, CausalContext context) {
        seen.put(shard, context);
        said.put(shard, context);
        noLongerOwe(shard, context);
    }

    /** It said what it knows about departed replicas; see {@link Message.Summary}. */
    void saysOfDeparted(long hash) {
        if (!isLevel(hash)) {
            departed = hash;
            said.clear();
        }
    }

    /** Whether it says the same about departed replicas. */
    boolean isLevel(long mine) {
        return departed != null && departed == mine;
    }

    /**
     * Whether these dots are among what it said it has, and all of that is here: then it writes nothing more without knowing of
     * these, and what it wrote before is here.
     */
    boolean hasAnswered(int shard, CausalContext dots, CausalContext here) {
        CausalContext last = said.get(shard);
        return last != null && dots.leq(last) && last.leq(here);
    }

    /** Has it asked about a shard unless it has said that it has these dots, or will as a peer. */
    void askUnlessSaid(int shard, CausalContext dots) {
        CausalContext last = said.get(shard);
        if (!isPeer && (last == null || !dots.leq(last))) {
            questions.set(shard);
        }
    }

    CausalContext seen(int shard) {
        return seen.getOrDefault(shard, CausalContext.EMPTY);
    }

    void noLongerOwe(int shard, CausalContext dots) {
        owed.computeIfPresent(shard, (number, before) -> {
            CausalContext rest = before.subtract(dots);
            return rest.isEmpty() ? null : rest;
        });
    }

    long sent(Flight flight) {
        flights.put(++lastNumber, flight);
        flightBytes += flight.bytes;
        return lastNumber;
    }

    boolean acknowledged(long number) {
        Flight flight = flights.remove(number);
        if (flight != null) {
            flightBytes -= flight.bytes;
            flight.contexts.forEach(this::hasSeen);
        }
        return flight != null;
    }

    /** Whether no earlier message is under way. One that was lost must be sent again however many later ones arrive. */
    boolean isOldest(long number) {
        return isFlying() && flights.keySet().iterator().next() == number;
    }

    /** What is under way counts as lost. */
    void loseFlights() {
        flights.values().forEach(flight -> flight.dots.forEach(this::owe));
        flights.clear();
        flightBytes = 0;
    }

    boolean isFlying() {
        return !flights.isEmpty();
    }

    long flightBytes() {
        return flightBytes;
    }

    /** The dots of a shard that are under way. */
    CausalContext flying(int shard) {
        CausalContext flying = CausalContext.EMPTY;
        for (Flight flight : flights.values()) {
            flying = flying.union(flight.contexts.getOrDefault(shard, CausalContext.EMPTY));
        }
        return flying;
    }
}
