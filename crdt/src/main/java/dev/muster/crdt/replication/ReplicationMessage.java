package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import java.util.List;

/**
 * A message between replicators. Any message can be lost, duplicated or reordered.
 *
 * <p>Data travels as {@link Deltas}, which are resent until acknowledged. A node pushes its own writes. Everything else
 * is pulled through anti-entropy:
 *
 * <ol>
 *   <li>The initiator sends a {@link Summary}. If it matches the responder's state, the exchange ends.
 *   <li>Otherwise the responder sends its {@link ShardHashes}.
 *   <li>The initiator sends {@link FetchMissing} with its causal context for each shard that differs.
 *   <li>The responder sends deltas for the dots that the initiator lacks.
 *   <li>If the contexts are equal but the shards still differ, the responder sends one level of its digest trie as
 *       {@link BranchDigests}. The initiator descends with {@link ExpandBranches} until few writes remain, sends those
 *       in {@link CheckDots}, and receives the ones that were replaced as dead dots.
 * </ol>
 */
public sealed interface ReplicationMessage {
    /**
     * A batch of deltas for the receiver to merge.
     *
     * @param batchId the ID that the receiver returns in its acknowledgment
     * @param parts at most one delta per shard
     */
    record Deltas(long batchId, List<ShardDelta> parts) implements ReplicationMessage {
        public Deltas {
            parts = List.copyOf(parts);
        }
    }

    /** The delta for one shard. */
    record ShardDelta(int shard, Delta delta) {
        public ShardDelta {
            requireValidShard(shard);
        }
    }

    /** Acknowledges that the batch of deltas with this ID was merged. */
    record Ack(long batchId) implements ReplicationMessage {}

    /**
     * Starts an anti-entropy round with a hash of the sender's entire state.
     *
     * @param salt the salt of {@code hash}, which changes in each round
     * @param hash the hash of all the sender's shards
     * @param departedHash a hash of the membership, of the dots that the sender has observed from departed replicas,
     *     and of their writes that are still to be taken over
     * @param isInSync whether the sender has already received the same {@code departedHash} from the receiver
     */
    record Summary(long salt, long hash, long departedHash, boolean isInSync) implements ReplicationMessage {}

    /**
     * The reply to a summary that did not match, with the hash of each of the sender's shards.
     *
     * @param salt the salt from the summary
     * @param hashes one hash per shard
     */
    record ShardHashes(long salt, List<Long> hashes) implements ReplicationMessage {
        public ShardHashes {
            hashes = List.copyOf(hashes);
            if (hashes.size() != Key.SHARDS) {
                throw new IllegalArgumentException("hashes must have " + Key.SHARDS + " entries, had " + hashes.size());
            }
        }
    }

    /**
     * Requests the writes to a shard that the sender lacks.
     *
     * @param salt the salt of {@code hash}
     * @param hash the hash of the sender's shard
     * @param context the dots that the sender has observed, truncated if there are too many runs
     */
    record FetchMissing(int shard, long salt, long hash, CausalContext context) implements ReplicationMessage {
        public FetchMissing {
            requireValidShard(shard);
        }
    }

    /**
     * One level of the sender's digest trie, sent when two nodes have equal contexts for a shard but different live
     * writes.
     *
     * @param branch the position in the trie
     * @param sums the digest of each child of the branch
     */
    record BranchDigests(int shard, DigestBranch branch, List<Long> sums) implements ReplicationMessage {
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
     * Requests the child digests of branches in which the two nodes differ.
     *
     * @param branches at most {@link DigestBranch#CHILDREN} branches
     */
    record ExpandBranches(int shard, List<DigestBranch> branches) implements ReplicationMessage {
        public ExpandBranches {
            requireValidShard(shard);
            branches = List.copyOf(branches);
            branches.forEach(ReplicationMessage::requireHasChildren);
        }
    }

    /**
     * Asks which of these writes, which are live on the sender, have been replaced on the receiver.
     *
     * @param dots the dots of the writes
     */
    record CheckDots(int shard, CausalContext dots) implements ReplicationMessage {
        public CheckDots {
            requireValidShard(shard);
        }
    }

    /**
     * Requests the receiver's causal context for a shard.
     *
     * @param queryId the ID that the receiver returns in its reply
     */
    record ContextQuery(long queryId, int shard) implements ReplicationMessage {
        public ContextQuery {
            requireValidShard(shard);
        }
    }

    /** The reply to {@link ContextQuery}. */
    record ContextReply(long queryId, CausalContext context) implements ReplicationMessage {}

    /**
     * Asks the receiver to transfer rights to a bounded counter.
     *
     * @param name the name of the counter's key
     * @param amount the positive amount of rights that the sender still lacks
     */
    record RightsRequest(String name, long amount) implements ReplicationMessage {
        public RightsRequest {
            if (name.isEmpty() || amount < 1) {
                throw new IllegalArgumentException(
                        "name must not be empty and amount must be positive, amount was " + amount);
            }
        }
    }

    /**
     * Asks the log writer to reply once the sender's writes are in the store. It is exchanged only between members with
     * durable keys, so earlier releases, which have none, never receive it.
     *
     * @param lastSequences the sequence number of the sender's last write to each shard, or 0 if there is none
     */
    record PersistRequest(long requestId, List<Long> lastSequences) implements ReplicationMessage {
        public PersistRequest {
            lastSequences = List.copyOf(lastSequences);
            if (lastSequences.size() != Key.SHARDS || lastSequences.stream().anyMatch(last -> last < 0)) {
                throw new IllegalArgumentException(
                        "lastSequences must have " + Key.SHARDS + " non-negative entries, was " + lastSequences);
            }
        }
    }

    /** The reply to {@link PersistRequest}, which confirms that the writes are stored. */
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
