package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Keyspace;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The causal contexts that one neighbor has reported, and how much of them has arrived at this node.
 *
 * <p>A busy neighbor's latest report always includes writes that are still in flight. The oldest report that is
 * incomplete here therefore stays the <em>awaited</em> one until all of it has arrived, and a newer one waits its turn.
 *
 * <p>Queries are numbered in <em>rounds</em>. A component that needs a report made after some event takes
 * {@link #startRound} at that event, and ignores the replies to earlier rounds.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class ContextReports {
    /** The round of a context that may be arbitrarily old or incomplete, and only shows what there is to fetch. */
    static final long NO_ROUND = 0;

    /** The round of a complete context of unknown age. */
    static final long FIRST_ROUND = 1;

    record Report(long round, CausalContext context, long receivedNanos) {}

    /** The shards whose context is to be requested; see {@link ContextQueries}. */
    final BitSet shardsToQuery = new BitSet(0);

    private final Keyspace keyspace;
    private final Map<Integer, Report> arrived = new HashMap<>();
    private final TreeMap<Integer, Report> awaited = new TreeMap<>();
    private final Map<Integer, Report> next = new HashMap<>();
    private long lastRound = FIRST_ROUND;

    ContextReports(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    long startRound() {
        return ++lastRound;
    }

    void add(int shard, Report report) {
        if (report.context.leq(keyspace.shard(shard).context())) {
            arrived.merge(shard, report, ContextReports::later);
        } else if (awaited(shard) == null) {
            awaited.put(shard, report);
        } else {
            next.merge(shard, report, ContextReports::later);
        }
    }

    private static Report later(Report before, Report added) {
        return added.round >= before.round ? added : before;
    }

    /** Returns the oldest report of the shard that has not fully arrived, or null if there is none. */
    @Nullable
    Report awaited(int shard) {
        Report report = awaited.get(shard);
        while (report != null && report.context.leq(keyspace.shard(shard).context())) {
            arrived.merge(shard, report, ContextReports::later);
            report = awaited.compute(shard, (number, before) -> next.remove(number));
        }
        return report;
    }

    List<Integer> awaitedShards() {
        return awaited.isEmpty()
                ? List.of()
                : List.copyOf(awaited.keySet()).stream()
                        .filter(shard -> awaited(shard) != null)
                        .toList();
    }

    /** Returns the round of the latest report of the shard that has fully arrived. */
    long arrivedRound(int shard) {
        awaited(shard);
        Report report = arrived.get(shard);
        return report == null ? NO_ROUND : report.round;
    }

    /**
     * Returns whether a report from this round or a later one includes the dots and has fully arrived. If so, all
     * future writes of the neighbor take those dots into account, and all its earlier writes are here. Schedules a
     * query if there is no such report yet.
     */
    boolean confirmOrQuery(int shard, long round, CausalContext dots) {
        Report pending = awaited(shard);
        if (covers(arrived.get(shard), round, dots)) {
            return true;
        }
        if (!covers(pending, round, dots) && !covers(next.get(shard), round, dots)) {
            shardsToQuery.set(shard);
        }
        return false;
    }

    private static boolean covers(@Nullable Report report, long round, CausalContext dots) {
        return report != null && report.round >= round && dots.leq(report.context);
    }

    /** Returns the number of shards of which no report from this round on has fully arrived, and queries for them. */
    int countUnconfirmedShards(long round) {
        int count = 0;
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            count += confirmOrQuery(shard, round, CausalContext.EMPTY) ? 0 : 1;
        }
        return count;
    }
}
