package dev.muster.crdt.replication;

import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ObjIntConsumer;

/**
 * A node in the digest trie of a shard, which covers the live writes whose hashes start with the same bits. The trie
 * finds writes that are live on one node but replaced on another, after both have discarded the record of the
 * replacement.
 *
 * @param depth the number of leading hexadecimal digits that the hashes share; 0 for the root
 * @param path those digits in the most significant bits, with all other bits zero
 */
public record DigestBranch(int depth, long path) {
    /** The branch that covers the whole shard. */
    public static final DigestBranch ROOT = new DigestBranch(0, 0);

    /** The number of children of each branch. */
    public static final int CHILDREN = 16;

    private static final int BITS_PER_DIGIT = 4;
    private static final int MAX_DEPTH = 15;

    public DigestBranch {
        if (depth < 0 || depth > MAX_DEPTH || (path & ~pathMask(depth)) != 0) {
            throw new IllegalArgumentException("depth must be 0 to " + MAX_DEPTH
                    + " and path must not be longer than depth, were " + depth + " and " + Long.toHexString(path));
        }
    }

    /**
     * Returns, for each branch, the sum of the write hashes under each of its children. Like {@link #liveDots}, it
     * takes time linear in the size of the shard.
     */
    static List<List<Long>> childDigests(Shard shard, List<DigestBranch> branches) {
        long[][] sums = new long[branches.size()][CHILDREN];
        forEachWrite(shard, branches, (write, index) -> {
            long hash = write.hash();
            sums[index][branches.get(index).childIndexOf(hash)] += hash;
        });
        return Arrays.stream(sums)
                .map(branchSums -> Arrays.stream(branchSums).boxed().toList())
                .toList();
    }

    /** Returns, for each branch, the dots of up to {@code maxPerBranch} live writes under it. */
    static List<List<Dot>> liveDots(Shard shard, List<DigestBranch> branches, int maxPerBranch) {
        List<List<Dot>> dots = new ArrayList<>();
        branches.forEach(branch -> dots.add(new ArrayList<>()));
        forEachWrite(shard, branches, (write, index) -> {
            if (dots.get(index).size() < maxPerBranch) {
                dots.get(index).add(write.dot());
            }
        });
        return dots;
    }

    /** Passes each live write under one of the branches to the visitor, with the index of that branch. */
    private static void forEachWrite(Shard shard, List<DigestBranch> branches, ObjIntConsumer<Write> visitor) {
        shard.forEachWrite(shard.context(), write -> {
            long hash = write.hash();
            for (int index = 0; index < branches.size(); index++) {
                if (branches.get(index).containsHash(hash)) {
                    visitor.accept(write, index);
                }
            }
            return true;
        });
    }

    DigestBranch child(int digit) {
        return new DigestBranch(depth + 1, path | (long) digit << childShift());
    }

    /** Returns whether this branch has no children. Two writes are very unlikely to share such a long hash prefix. */
    boolean isDeepest() {
        return depth == MAX_DEPTH;
    }

    private boolean containsHash(long hash) {
        return (hash & pathMask(depth)) == path;
    }

    private int childIndexOf(long hash) {
        return (int) (hash >>> childShift()) & (CHILDREN - 1);
    }

    private int childShift() {
        return Long.SIZE - BITS_PER_DIGIT * (depth + 1);
    }

    private static long pathMask(int depth) {
        return depth == 0 ? 0 : -1L << (Long.SIZE - BITS_PER_DIGIT * depth);
    }
}
