package dev.muster.crdt.durable;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.ShardDifference;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.Pure;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Produces the commits for a newly opened log: first a snapshot, then incremental changes, and a new snapshot whenever
 * the changes have grown larger than the last one. Nothing is queued, because each commit is computed as the difference
 * between two states of the shards. A commit must be stored before the next one is requested.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
@Pure
public final class LogCommitPlanner {
    /** The volume of changes that may follow a snapshot, however small the snapshot is. */
    private static final int MIN_BYTES_BETWEEN_SNAPSHOTS = 1 << 20;

    private final Keyspace keyspace;
    private final Extensions skipped;
    private final Shard[] lastCompared = new Shard[Key.SHARDS];
    private final CausalContext[] storedContexts = new CausalContext[Key.SHARDS];
    private final CausalContext[] coveredContexts = new CausalContext[Key.SHARDS];
    private DurableKeyPrefixes prefixes;
    /** The number of bytes that can still be appended before the next snapshot is due. */
    private long bytesUntilSnapshot;

    /**
     * Creates a planner for a replayed log. Prefixes found in the log stay durable even if no member configures them,
     * so a misconfiguration cannot delete data.
     */
    public LogCommitPlanner(Keyspace keyspace, ReplayedLog replayed) {
        this.keyspace = keyspace;
        this.prefixes = replayed.prefixes();
        this.skipped = replayed.extensions();
        Arrays.fill(storedContexts, CausalContext.EMPTY);
        Arrays.fill(coveredContexts, CausalContext.EMPTY);
    }

    /**
     * Returns the next commit to store, or null if there is nothing to store.
     *
     * @param awaitedShards the shards whose dots must be stored even if no durable key has changed
     */
    public @Nullable LogCommit nextCommit(DurableKeyPrefixes requiredPrefixes, Set<Integer> awaitedShards) {
        boolean isSnapshot = bytesUntilSnapshot <= 0 || !coversPrefixes(requiredPrefixes);
        DurableKeyPrefixes allPrefixes = prefixes.union(requiredPrefixes);
        LogCommit commit = isSnapshot
                ? new LogCommit(allPrefixes, skipped)
                : new LogCommit(DurableKeyPrefixes.NONE, Extensions.NONE);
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
            } else {
                coveredContexts[shardNumber] = current.context();
            }
        }
        return commit.contexts().isEmpty() ? null : commit;
    }

    /** Records that the most recent commit was stored. */
    public void onCommitted(LogCommit commit) {
        commit.contexts().forEach((shardNumber, context) -> {
            assert coveredContexts[shardNumber].leq(context)
                    : "the log of shard " + shardNumber + " went back from " + coveredContexts[shardNumber] + " to "
                            + context;
            storedContexts[shardNumber] = context;
            coveredContexts[shardNumber] = context;
        });
        prefixes = prefixes.union(commit.snapshotPrefixes());
        bytesUntilSnapshot = commit.isSnapshot()
                ? Math.max(MIN_BYTES_BETWEEN_SNAPSHOTS, commit.sizeBytes())
                : bytesUntilSnapshot - commit.sizeBytes();
    }

    /** Returns whether the log already stores the keys with these prefixes. */
    public boolean coversPrefixes(DurableKeyPrefixes requiredPrefixes) {
        return prefixes.containsAll(requiredPrefixes);
    }

    /** Returns the dots of the shard whose effect on durable keys is in the log. */
    public CausalContext storedContext(int shard) {
        return storedContexts[shard];
    }

    /** Returns the dots of the shard that are in the log or have no effect on durable keys. */
    public CausalContext coveredContext(int shard) {
        return coveredContexts[shard];
    }
}
