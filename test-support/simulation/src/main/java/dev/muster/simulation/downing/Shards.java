package dev.muster.simulation.downing;

import java.util.Arrays;

/**
 * Which run has which shard, as Pekko's coordinators remember it. They share one memory here, as if its writes always reached a
 * majority; whether a shard may be given away follows from what the coordinator's own node sees.
 */
final class Shards {
    static final int NOBODY = -1;

    private final int[] homes;
    private final long[] epochs;
    private final long[] hosts;
    private int moves;

    Shards(int count) {
        hosts = new long[count];
        homes = new int[count];
        epochs = new long[count];
        Arrays.fill(homes, NOBODY);
    }

    int count() {
        return homes.length;
    }

    int home(int shard) {
        return homes[shard];
    }

    /** Grows with each home that a shard gets, so that what is said of an earlier one is known. */
    long epoch(int shard) {
        return epochs[shard];
    }

    void move(int shard, int home) {
        homes[shard] = home;
        epochs[shard]++;
        moves++;
    }

    /** A run has a shard's entities from now on, or no more. */
    void hosts(int run, long hosted) {
        for (int shard = 0; shard < hosts.length; shard++) {
            hosts[shard] = Bits.has(hosted, shard) ? hosts[shard] | Bits.of(run) : hosts[shard] & ~Bits.of(run);
        }
    }

    /**
     * Whoever of {@code members} has the shard is its home in their memory, whatever others have done meanwhile that are no members
     * for them.
     */
    void recall(int shard, long members) {
        long here = hosts[shard] & members;
        if (here != 0 && (homes[shard] == NOBODY || !Bits.has(members, homes[shard]))) {
            move(shard, Long.numberOfTrailingZeros(here));
        }
    }

    /** How many shards were given to somebody. */
    int moves() {
        return moves;
    }
}
