package dev.muster.crdt.replication;

import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Write;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ObjIntConsumer;

/**
 * A place in the trie of the digests of a shard: the writes in force whose hashes start with the same bits. It finds writes that
 * one node has and another knows to be replaced, when neither remembers by what.
 *
 * @param depth how many digits the hashes have in common, from 0
 * @param path these digits, four bits each, from the top; the rest is 0
 */
public record DigestBranch(int depth, long path) {
    /** All of the shard. */
    public static final DigestBranch ROOT = new DigestBranch(0, 0);

    /** Number of branches below each. */
    public static final int CHILDREN = 16;

    private static final int BITS_PER_DIGIT = 4;
    private static final int MAX_DEPTH = 15;

    /** Checks the depth and that the path is no longer than that. */
    public DigestBranch {
        if (depth < 0 || depth > MAX_DEPTH || (path & ~pathMask(depth)) != 0) {
            throw new IllegalArgumentException("depth must be 0 to " + MAX_DEPTH
                    + " and path must not be longer than depth, were " + depth + " and " + Long.toHexString(path));
        }
    }

    /** For each of these branches the sums of the digests below each child. Linear in the shard, as {@link #liveDots} is. */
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

    /** For each of these branches the dots of the writes in force below it, at most so many. */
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

    /** Calls the visitor with each write in force below one of these branches, and the place of that. */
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

    /** Whether there is no branch below: hardly two writes have so much in common. */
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
