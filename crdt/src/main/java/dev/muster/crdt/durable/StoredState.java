package dev.muster.crdt.durable;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a log says: the durable writes that were in force at its writer, and all dots that the writer had seen. It tells nothing about other
 * keys, though they share these dots.
 */
@Pure
public final class StoredState {
    private final SortedMap<Integer, Part> parts = new TreeMap<>();
    private Prefixes prefixes = Prefixes.NONE;

    private static final class Part {
        final NavigableMap<Dot, Write> writes = new TreeMap<>();
        CausalContext seen = CausalContext.EMPTY;
    }

    private StoredState() {}

    /**
     * Replays a log. A commit that was cut short is left out; it stands at the end, or before the snapshot of the next writer.
     *
     * @throws MalformedFrameException if a record is damaged, or of a later format
     */
    public static StoredState of(List<byte[]> records) {
        StoredState state = new StoredState();
        List<LogRecord> commit = new ArrayList<>();
        for (byte[] bytes : records) {
            LogRecord record = LogRecord.decoded(bytes);
            if (record.beginsSnapshot()) {
                commit.clear();
            }
            commit.add(record);
            if (record.endsCommit()) {
                commit.forEach(state::apply);
                commit.clear();
            }
        }
        return state;
    }

    private void apply(LogRecord record) {
        if (record.beginsSnapshot()) {
            parts.clear();
        }
        prefixes = prefixes.and(record.prefixes());
        for (LogRecord.Part news : record.parts()) {
            Part part = parts.computeIfAbsent(news.shard(), any -> new Part());
            news.change().writes().forEach(write -> part.writes.put(write.dot(), write));
            news.change()
                    .dead()
                    .forEachRun((replica, first, last) -> part.writes
                            .subMap(new Dot(replica, first), true, new Dot(replica, last), true)
                            .clear());
            part.seen = part.seen.union(news.seen());
        }
    }

    Prefixes prefixes() {
        return prefixes;
    }

    /** Whether all that the log has seen and this node has not is of replicas that are no members. */
    public boolean isAheadOnlyOfDeparted(Keyspace keyspace, Collection<Long> members) {
        return parts.entrySet().stream()
                .allMatch(part ->
                        part
                                .getValue()
                                .seen
                                .subtract(keyspace.shard(part.getKey()).context())
                                .replicas()
                                .stream()
                                .noneMatch(members::contains));
    }

    /**
     * Adds the writes that this node has not seen, and removes those that the log has seen go. Unseen dots without a write count as dead from
     * now on, so no other member may have any of them.
     *
     * @param replica who signs the removals, which need a dot to reach the others
     * @return by shard: the dots that are new here, without those of the removals
     */
    public SortedMap<Integer, CausalContext> mergeInto(Keyspace keyspace, long replica) {
        SortedMap<Integer, CausalContext> news = new TreeMap<>();
        parts.forEach((number, part) -> {
            Shard before = keyspace.shard(number);
            Delta inForce = new Delta(List.copyOf(part.writes.values()), List.of(), CausalContext.EMPTY);
            CausalContext others = part.seen.subtract(inForce.context());
            CausalContext.Builder gone = new CausalContext.Builder();
            before.forEachWrite(others, write -> {
                if (prefixes.covers(write.key())) {
                    gone.add(write.dot());
                }
                return true;
            });
            CausalContext removed = gone.build();
            // One join, so that no reader sees a total beside the one that has taken it over.
            keyspace.join(
                    number,
                    new Delta(
                            inForce.writes(),
                            List.of(),
                            others.subtract(before.context()).union(removed)));
            keyspace.write(number, shard -> shard.removed(replica, removed));
            news.put(number, part.seen.subtract(before.context()));
        });
        return news;
    }
}
