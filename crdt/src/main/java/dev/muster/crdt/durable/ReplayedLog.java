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
public final class ReplayedLog {
    private final SortedMap<Integer, ShardState> shards = new TreeMap<>();
    private DurableKeyPrefixes prefixes = DurableKeyPrefixes.NONE;

    private static final class ShardState {
        final NavigableMap<Dot, Write> writes = new TreeMap<>();
        CausalContext seen = CausalContext.EMPTY;
    }

    private ReplayedLog() {}

    /**
     * Replays a log. A commit that was cut short is left out; it stands at the end, or before the snapshot of the next writer.
     *
     * @throws MalformedFrameException if a record is damaged, or of a later format
     */
    public static ReplayedLog replay(List<byte[]> records) {
        ReplayedLog state = new ReplayedLog();
        List<LogRecord> commit = new ArrayList<>();
        for (byte[] bytes : records) {
            LogRecord record = LogRecord.decode(bytes);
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
            shards.clear();
        }
        prefixes = prefixes.union(record.prefixes());
        for (LogRecord.Part recordPart : record.parts()) {
            ShardState shardState = shards.computeIfAbsent(recordPart.shard(), any -> new ShardState());
            recordPart.change().writes().forEach(write -> shardState.writes.put(write.dot(), write));
            recordPart
                    .change()
                    .dead()
                    .forEachRun((replica, first, last) -> shardState
                            .writes
                            .subMap(new Dot(replica, first), true, new Dot(replica, last), true)
                            .clear());
            shardState.seen = shardState.seen.union(recordPart.seen());
        }
    }

    DurableKeyPrefixes prefixes() {
        return prefixes;
    }

    /** Whether all that the log has seen and this node has not is of replicas that are no members. */
    public boolean isAheadOnlyForDepartedReplicas(Keyspace keyspace, Collection<Long> members) {
        return shards.entrySet().stream()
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
        SortedMap<Integer, CausalContext> newDots = new TreeMap<>();
        shards.forEach((shardNumber, shardState) -> {
            Shard before = keyspace.shard(shardNumber);
            Delta live = new Delta(List.copyOf(shardState.writes.values()), List.of(), CausalContext.EMPTY);
            CausalContext notLive = shardState.seen.subtract(live.context());
            CausalContext.Builder removedDots = new CausalContext.Builder();
            before.forEachWrite(notLive, write -> {
                if (prefixes.matches(write.key())) {
                    removedDots.add(write.dot());
                }
                return true;
            });
            CausalContext removed = removedDots.build();
            // One join, so that no reader sees a total beside the one that has taken it over.
            keyspace.join(
                    shardNumber,
                    new Delta(
                            live.writes(),
                            List.of(),
                            notLive.subtract(before.context()).union(removed)));
            keyspace.write(shardNumber, shard -> shard.removed(replica, removed));
            newDots.put(shardNumber, shardState.seen.subtract(before.context()));
        });
        return newDots;
    }
}
