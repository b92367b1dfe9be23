package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import java.util.List;

/**
 * What replicators say to each other. Each message may be lost, doubled or overtaken. Data travels as {@link Deltas} until
 * acknowledged: what a node wrote itself unasked, and everything else to whoever asks for it:
 *
 * <ol>
 *   <li>The asker sends a {@link Summary}. If it equals the answerer's, nothing happens.
 *   <li>Otherwise the answerer sends its {@link ShardHashes}.
 *   <li>The asker sends what it has {@link FetchMissing} in the shards that differ.
 *   <li>The answerer sends deltas with the dots that are missing there. If none is, yet the shards differ, it sends a level of
 *       its trie of digests, {@link BranchDigests}. The asker {@link ExpandBranches}s them down to few writes it has {@link CheckDots} about, and
 *       is told which of them are replaced.
 * </ol>
 */
public sealed interface ReplicationMessage {
    /**
     * Data to join.
     *
     * @param batchId by which the receiver acknowledges it
     * @param parts at most one per shard
     */
    record Deltas(long batchId, List<ShardDelta> parts) implements ReplicationMessage {
        /** Copies the list. */
        public Deltas {
            parts = List.copyOf(parts);
        }
    }

    /** A delta of one shard. */
    record ShardDelta(int shard, Delta delta) {
        /** Checks the shard. */
        public ShardDelta {
            requireValidShard(shard);
        }
    }

    /** The deltas with this number were joined. */
    record Ack(long batchId) implements ReplicationMessage {}

    /**
     * Do we differ?
     *
     * @param salt of the hash, another each time
     * @param hash of everything the asker holds
     * @param departedHash hash of who the members are, of all that the asker has seen of replicas that are none, and of what is left
     *     of that to take over
     * @param isInSync whether the asker has heard the same of departed replicas from whom it asks
     */
    record Summary(long salt, long hash, long departedHash, boolean isInSync) implements ReplicationMessage {}

    /**
     * We differ; these are my shards.
     *
     * @param salt as in the summary
     * @param hashes one per shard
     */
    record ShardHashes(long salt, List<Long> hashes) implements ReplicationMessage {
        /** Checks the number and copies the list. */
        public ShardHashes {
            hashes = List.copyOf(hashes);
            if (hashes.size() != Key.SHARDS) {
                throw new IllegalArgumentException("hashes must have " + Key.SHARDS + " entries, had " + hashes.size());
            }
        }
    }

    /**
     * This is what I have of shards in which we differ; send me what I lack.
     *
     * @param salt of the hash
     * @param hash of the shard
     * @param context all dots the asker has seen, or a part of them
     */
    record FetchMissing(int shard, long salt, long hash, CausalContext context) implements ReplicationMessage {
        /** Checks the shard. */
        public FetchMissing {
            requireValidShard(shard);
        }
    }

    /**
     * We have seen the same in this shard, yet it differs; these are the digests below one branch of mine.
     *
     * @param branch where in the trie
     * @param sums one per child of the branch
     */
    record BranchDigests(int shard, DigestBranch branch, List<Long> sums) implements ReplicationMessage {
        /** Checks the shard, the branch and the number of sums and copies the list. */
        public BranchDigests {
            requireValidShard(shard);
            requireHasChildren(branch);
            sums = List.copyOf(sums);
            if (sums.size() != DigestBranch.CHILDREN) {
                throw new IllegalArgumentException(
                        "sums must have " + DigestBranch.CHILDREN + " entries, had " + sums.size());
            }
        }
    }

    /**
     * We differ below these branches; tell me more.
     *
     * @param branches at most as many as a branch has children
     */
    record ExpandBranches(int shard, List<DigestBranch> branches) implements ReplicationMessage {
        /** Checks the shard and the branches and copies the list. */
        public ExpandBranches {
            requireValidShard(shard);
            branches = List.copyOf(branches);
            branches.forEach(ReplicationMessage::requireHasChildren);
        }
    }

    /**
     * These writes are in force here; which of them are not?
     *
     * @param dots of the writes
     */
    record CheckDots(int shard, CausalContext dots) implements ReplicationMessage {
        /** Checks the shard. */
        public CheckDots {
            requireValidShard(shard);
        }
    }

    /**
     * What have you seen of this shard?
     *
     * @param queryId by which the answer names the question
     */
    record ContextQuery(long queryId, int shard) implements ReplicationMessage {
        /** Checks the shard. */
        public ContextQuery {
            requireValidShard(shard);
        }
    }

    /** The answer to {@link ContextQuery}. */
    record ContextReply(long queryId, CausalContext context) implements ReplicationMessage {}

    /**
     * Give me rights to a bounded counter.
     *
     * @param name of its key
     * @param amount positive; how much the asker needs beside what it has
     */
    record RightsRequest(String name, long amount) implements ReplicationMessage {
        /** Checks that there is a name and something is wanted. */
        public RightsRequest {
            if (name.isEmpty() || amount < 1) {
                throw new IllegalArgumentException(
                        "name must not be empty and amount must be positive, amount was " + amount);
            }
        }
    }

    /**
     * Tell me when my writes are in the store. Only for members with durable keys, which earlier releases cannot have.
     *
     * @param lastSequences by shard: the number of the asker's last write, or 0
     */
    record PersistRequest(long requestId, List<Long> lastSequences) implements ReplicationMessage {
        /** Checks the numbers and copies the list. */
        public PersistRequest {
            lastSequences = List.copyOf(lastSequences);
            if (lastSequences.size() != Key.SHARDS || lastSequences.stream().anyMatch(last -> last < 0)) {
                throw new IllegalArgumentException(
                        "lastSequences must have " + Key.SHARDS + " non-negative entries, was " + lastSequences);
            }
        }
    }

    /** The answer to {@link PersistRequest}. */
    record PersistAck(long requestId) implements ReplicationMessage {}

    private static void requireHasChildren(DigestBranch branch) {
        if (branch.isDeepest()) {
            throw new IllegalArgumentException("branch must have children, was " + branch);
        }
    }

    private static void requireValidShard(int shard) {
        if (shard < 0 || shard >= Key.SHARDS) {
            throw new IllegalArgumentException("shard must be 0 to " + (Key.SHARDS - 1) + ", was " + shard);
        }
    }
}
