package dev.muster.crdt.durable;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Difference;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.wire.Pure;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes the commits for a log that was just opened: a snapshot, then changes, and another snapshot when the changes have outgrown it. Nothing
 * is queued: a commit is the difference between two states of the shards. Each must be stored before the next is made.
 *
 * <p>Not thread safe: the replicator owns it.
 */
@Pure
public final class LogWriter {
    /** So much may follow the smallest snapshot. */
    private static final int LEAST_CHANGE_BYTES = 1 << 20;

    private final Keyspace keyspace;
    private final Shard[] compared = new Shard[Key.SHARDS];
    private final CausalContext[] stored = new CausalContext[Key.SHARDS];
    private Prefixes prefixes;
    /** How much may be added before the next snapshot. */
    private long roomBytes;

    /** Keys that the log had stay durable, whatever the members say: a wrong setting deletes nothing. */
    public LogWriter(Keyspace keyspace, StoredState found) {
        this.keyspace = keyspace;
        this.prefixes = found.prefixes();
        Arrays.fill(stored, CausalContext.EMPTY);
    }

    /**
     * What is to be stored now; null if nothing.
     *
     * @param awaited shards whose dots are to be stored even if no durable key has changed
     */
    public @Nullable Commit next(Prefixes wanted, Set<Integer> awaited) {
        boolean isSnapshot = roomBytes <= 0 || !keeps(wanted);
        Prefixes all = prefixes.and(wanted);
        Commit commit = new Commit(isSnapshot ? all : Prefixes.NONE);
        for (int number = 0; number < Key.SHARDS; number++) {
            Shard now = keyspace.shard(number);
            Difference difference = Difference.between(isSnapshot ? Shard.EMPTY : compared[number], now, all::covers);
            compared[number] = now;
            if (isSnapshot || !difference.isEmpty() || awaited.contains(number)) {
                commit.add(number, difference, isSnapshot ? CausalContext.EMPTY : stored[number], now.context());
            }
        }
        return commit.contexts().isEmpty() ? null : commit;
    }

    /** The last commit is in the store. */
    public void committed(Commit commit) {
        commit.contexts().forEach((number, context) -> stored[number] = context);
        prefixes = prefixes.and(commit.snapshotOf());
        roomBytes =
                commit.isSnapshot() ? Math.max(LEAST_CHANGE_BYTES, commit.sizeBytes()) : roomBytes - commit.sizeBytes();
    }

    /** Whether the log has the keys with these prefixes. */
    public boolean keeps(Prefixes wanted) {
        return prefixes.includes(wanted);
    }

    /** The dots of a shard whose effect on these keys is in the log. */
    public CausalContext stored(int shard) {
        return stored[shard];
    }
}
