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
 *   <li>Otherwise the answerer sends its {@link Hashes}.
 *   <li>The asker sends what it has {@link Seen} in the shards that differ.
 *   <li>The answerer sends deltas with the dots that are missing there. If none is, yet the shards differ, it sends a level of
 *       its trie of digests, {@link Branches}. The asker {@link Narrow}s them down to few writes it has {@link Doubts} about, and
 *       is told which of them are replaced.
 * </ol>
 */
public sealed interface Message {
    /**
     * Data to join.
     *
     * @param number by which the receiver acknowledges it
     * @param parts at most one per shard
     */
    record Deltas(long number, List<Part> parts) implements Message {
        /** Copies the list. */
        public Deltas {
            parts = List.copyOf(parts);
        }
    }

    /** A delta of one shard. */
    record Part(int shard, Delta delta) {
        /** Checks the shard. */
        public Part {
            requireShard(shard);
        }
    }

    /** The deltas with this number were joined. */
    record Ack(long number) implements Message {}

    /**
     * Do we differ?
     *
     * @param salt of the hash, another each time
     * @param hash of everything the asker holds
     * @param departed hash of who the members are, of all that the asker has seen of replicas that are none, and of what is left
     *     of that to take over
     * @param isLevel whether the asker has heard the same of departed replicas from whom it asks
     */
    record Summary(long salt, long hash, long departed, boolean isLevel) implements Message {}

    /**
     * We differ; these are my shards.
     *
     * @param salt as in the summary
     * @param hashes one per shard
     */
    record Hashes(long salt, List<Long> hashes) implements Message {
        /** Checks the number and copies the list. */
        public Hashes {
            hashes = List.copyOf(hashes);
            if (hashes.size() != Key.SHARDS) {
                throw new IllegalArgumentException("must be " + Key.SHARDS + " hashes, were " + hashes.size());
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
    record Seen(int shard, long salt, long hash, CausalContext context) implements Message {
        /** Checks the shard. */
        public Seen {
            requireShard(shard);
        }
    }

    /**
     * We have seen the same in this shard, yet it differs; these are the digests below one branch of mine.
     *
     * @param branch where in the trie
     * @param sums one per child of the branch
     */
    record Branches(int shard, Branch branch, List<Long> sums) implements Message {
        /** Checks the shard, the branch and the number of sums and copies the list. */
        public Branches {
            requireShard(shard);
            requireBelow(branch);
            sums = List.copyOf(sums);
            if (sums.size() != Branch.CHILDREN) {
                throw new IllegalArgumentException("must be " + Branch.CHILDREN + " sums, were " + sums.size());
            }
        }
    }

    /**
     * We differ below these branches; tell me more.
     *
     * @param branches at most as many as a branch has children
     */
    record Narrow(int shard, List<Branch> branches) implements Message {
        /** Checks the shard and the branches and copies the list. */
        public Narrow {
            requireShard(shard);
            branches = List.copyOf(branches);
            branches.forEach(Message::requireBelow);
        }
    }

    /**
     * These writes are in force here; which of them are not?
     *
     * @param dots of the writes
     */
    record Doubts(int shard, CausalContext dots) implements Message {
        /** Checks the shard. */
        public Doubts {
            requireShard(shard);
        }
    }

    /**
     * What have you seen of this shard?
     *
     * @param number by which the answer names the question
     */
    record Ask(long number, int shard) implements Message {
        /** Checks the shard. */
        public Ask {
            requireShard(shard);
        }
    }

    /** The answer to {@link Ask}. */
    record Told(long number, CausalContext context) implements Message {}

    /**
     * Give me rights to a bounded counter.
     *
     * @param name of its key
     * @param amount positive; how much the asker needs beside what it has
     */
    record Want(String name, long amount) implements Message {
        /** Checks that there is a name and something is wanted. */
        public Want {
            if (name.isEmpty() || amount < 1) {
                throw new IllegalArgumentException("name must not be empty and amount positive, was " + amount);
            }
        }
    }

    /**
     * Tell me when my writes are in the store. Only for members with durable keys, which earlier releases cannot have.
     *
     * @param lasts by shard: the number of the asker's last write, or 0
     */
    record Persist(long number, List<Long> lasts) implements Message {
        /** Checks the numbers and copies the list. */
        public Persist {
            lasts = List.copyOf(lasts);
            if (lasts.size() != Key.SHARDS || lasts.stream().anyMatch(last -> last < 0)) {
                throw new IllegalArgumentException("must be " + Key.SHARDS + " numbers from 0, were " + lasts);
            }
        }
    }

    /** The answer to {@link Persist}. */
    record Persisted(long number) implements Message {}

    private static void requireBelow(Branch branch) {
        if (branch.isDeepest()) {
            throw new IllegalArgumentException("branch must have others below it, was " + branch);
        }
    }

    private static void requireShard(int shard) {
        if (shard < 0 || shard >= Key.SHARDS) {
            throw new IllegalArgumentException("shard must be 0 to " + (Key.SHARDS - 1) + ", was " + shard);
        }
    }
}
