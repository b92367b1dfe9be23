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
 *   <li>The initiator sends a {@link BatchQuery} for the shards that differ.
 *   <li>If the reply has dots that do not arrive by themselves, the initiator sends {@link FetchMissing} with its own
 *       context, and the responder sends deltas for the dots that it lacks.
 *   <li>Now and then, the initiator also sends a {@link DigestQuery}. If the reply shows a stale write, it sends
 *       {@link DigestMismatch}, and each node sends the other its dead dots.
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
     * @param hash the hash of all the sender's shards, or 0 if the sender does not ask for a comparison
     * @param departedHash see {@link MemberAgreement}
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

    /** Tells the receiver to stop answering a {@link FetchMissing}, because another member has been asked. */
    record CancelFetch(int shard) implements ReplicationMessage {
        public CancelFetch {
            requireValidShard(shard);
        }
    }

    /**
     * Asks for a hash of the live writes that have one of the dots; see {@link DigestChecks}.
     *
     * @param context the dots that the sender has observed
     */
    record DigestQuery(long queryId, int shard, CausalContext context, CausalContext dots)
            implements ReplicationMessage {
        public DigestQuery {
            requireValidShard(shard);
        }
    }

    /**
     * The reply to {@link DigestQuery}.
     *
     * @param dots those of the query's dots that the hash covers
     */
    record DigestReply(long queryId, CausalContext dots, long hash) implements ReplicationMessage {}

    /** Reports that one of the two nodes holds a write that is dead on the other. */
    record DigestMismatch(int shard) implements ReplicationMessage {
        public DigestMismatch {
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

    /**
     * The reply to {@link ContextQuery}.
     *
     * @param isJoining whether the sender may still lack data; see {@link JoinTracker}
     */
    record ContextReply(long queryId, CausalContext context, boolean isJoining) implements ReplicationMessage {}

    /**
     * Requests the receiver's causal contexts for several shards.
     *
     * @param round determines the IDs of the replies; see {@link ContextQueries}
     */
    record BatchQuery(long round, List<Integer> shards) implements ReplicationMessage {
        public BatchQuery {
            shards = List.copyOf(shards);
            if (shards.isEmpty() || shards.size() > Key.SHARDS) {
                throw new IllegalArgumentException(
                        "shards must have 1 to " + Key.SHARDS + " entries, had " + shards.size());
            }
            shards.forEach(ReplicationMessage::requireValidShard);
        }
    }

    /** Some or all of the replies to a {@link BatchQuery}. */
    record BatchReply(List<ContextReply> replies) implements ReplicationMessage {
        public BatchReply {
            replies = List.copyOf(replies);
        }
    }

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
     * Asks the log writer to reply once the sender's writes are in the store.
     *
     * @param lastSequences the sequence number of the sender's last write to each shard, or 0 if there is none
     */
    record PersistRequest(long requestId, List<Long> lastSequences) implements ReplicationMessage {
        public PersistRequest {
            lastSequences = requireOnePerShard(lastSequences);
        }
    }

    /** The reply to {@link PersistRequest}, which confirms that the writes are stored. */
    record PersistAck(long requestId) implements ReplicationMessage {}

    /** Asks the log writer which of the sender's writes no longer wait for the store. It causes no commit. */
    record StoredQuery() implements ReplicationMessage {}

    /**
     * The reply to {@link StoredQuery}.
     *
     * @param lastSequences for each shard, the sequence number up to which the receiver's writes are in the log or have no
     *     effect on durable keys
     */
    record StoredReply(List<Long> lastSequences) implements ReplicationMessage {
        public StoredReply {
            lastSequences = requireOnePerShard(lastSequences);
        }
    }

    private static List<Long> requireOnePerShard(List<Long> lastSequences) {
        if (lastSequences.size() != Key.SHARDS || lastSequences.stream().anyMatch(last -> last < 0)) {
            throw new IllegalArgumentException(
                    "lastSequences must have " + Key.SHARDS + " non-negative entries, was " + lastSequences);
        }
        return List.copyOf(lastSequences);
    }

    private static void requireValidShard(int shard) {
        if (shard < 0 || shard >= Key.SHARDS) {
            throw new IllegalArgumentException("shard must be 0 to " + (Key.SHARDS - 1) + ", was " + shard);
        }
    }
}
