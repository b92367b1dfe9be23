package dev.muster.crdt.durable;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state obtained by replaying the durable log: the writes to durable keys that were live at the log's writer, and
 * all dots that the writer had observed. It has no information about non-durable keys, although the dots cover their
 * writes too.
 */
@Pure
public final class ReplayedLog {
    private final SortedMap<Integer, ShardState> shards = new TreeMap<>();
    private DurableKeyPrefixes prefixes = DurableKeyPrefixes.NONE;
    private Extensions extensions = Extensions.NONE;

    private static final class ShardState {
        final NavigableMap<Dot, Write> writes = new TreeMap<>();
        CausalContext seen = CausalContext.EMPTY;
    }

    private ReplayedLog() {}

    /**
     * Replays the records of a log. An incomplete commit is skipped; one can occur only at the end of the log or just
     * before the next writer's snapshot.
     *
     * @throws MalformedFrameException if a record is corrupt or has a newer format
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
            extensions = Extensions.NONE;
        }
        for (Extension skipped : record.extensions().all()) {
            extensions = extensions.with(skipped);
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

    /** Returns the latest extension of each tag since the last snapshot. The next snapshot keeps them. */
    Extensions extensions() {
        return extensions;
    }

    DurableKeyPrefixes prefixes() {
        return prefixes;
    }

    /**
     * Returns whether all dots that the log has and this node lacks were written by replicas that are no longer
     * members.
     */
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
     * Merges the log into the keyspace: adds the writes that this node has not observed, and removes those that the log
     * records as removed. Unobserved dots that have no write in the log are treated as dead from now on, so no other
     * member may hold a live write with such a dot.
     *
     * @param replica the replica that issues the removals, which need a dot of their own to be replicated
     * @return the dots that were new to this node, by shard, excluding those of the removals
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
            // Use a single join, so that no reader sees a counter total together with the total that took it over.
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
