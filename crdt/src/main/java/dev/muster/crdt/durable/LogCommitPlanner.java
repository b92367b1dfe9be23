package dev.muster.crdt.durable;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.ShardDifference;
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
public final class LogCommitPlanner {
    /** So much may follow the smallest snapshot. */
    private static final int MIN_BYTES_BETWEEN_SNAPSHOTS = 1 << 20;

    private final Keyspace keyspace;
    private final Shard[] lastCompared = new Shard[Key.SHARDS];
    private final CausalContext[] storedContexts = new CausalContext[Key.SHARDS];
    private DurableKeyPrefixes prefixes;
    /** How much may be added before the next snapshot. */
    private long bytesUntilSnapshot;

    /** Keys that the log had stay durable, whatever the members say: a wrong setting deletes nothing. */
    public LogCommitPlanner(Keyspace keyspace, ReplayedLog replayed) {
        this.keyspace = keyspace;
        this.prefixes = replayed.prefixes();
        Arrays.fill(storedContexts, CausalContext.EMPTY);
    }

    /**
     * What is to be stored now; null if nothing.
     *
     * @param awaitedShards shards whose dots are to be stored even if no durable key has changed
     */
    public @Nullable LogCommit nextCommit(DurableKeyPrefixes requiredPrefixes, Set<Integer> awaitedShards) {
        boolean isSnapshot = bytesUntilSnapshot <= 0 || !coversPrefixes(requiredPrefixes);
        DurableKeyPrefixes allPrefixes = prefixes.union(requiredPrefixes);
        LogCommit commit = new LogCommit(isSnapshot ? allPrefixes : DurableKeyPrefixes.NONE);
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            Shard current = keyspace.shard(shardNumber);
            ShardDifference difference = ShardDifference.between(
                    isSnapshot ? Shard.EMPTY : lastCompared[shardNumber], current, allPrefixes::matches);
            lastCompared[shardNumber] = current;
            if (isSnapshot || !difference.isEmpty() || awaitedShards.contains(shardNumber)) {
                commit.addShardChanges(
                        shardNumber,
                        difference,
                        isSnapshot ? CausalContext.EMPTY : storedContexts[shardNumber],
                        current.context());
            }
        }
        return commit.contexts().isEmpty() ? null : commit;
    }

    /** The last commit is in the store. */
    public void onCommitted(LogCommit commit) {
        commit.contexts().forEach((shardNumber, context) -> storedContexts[shardNumber] = context);
        prefixes = prefixes.union(commit.snapshotPrefixes());
        bytesUntilSnapshot = commit.isSnapshot()
                ? Math.max(MIN_BYTES_BETWEEN_SNAPSHOTS, commit.sizeBytes())
                : bytesUntilSnapshot - commit.sizeBytes();
    }

    /** Whether the log has the keys with these prefixes. */
    public boolean coversPrefixes(DurableKeyPrefixes requiredPrefixes) {
        return prefixes.containsAll(requiredPrefixes);
    }

    /** The dots of a shard whose effect on these keys is in the log. */
    public CausalContext storedContext(int shard) {
        return storedContexts[shard];
    }
}
