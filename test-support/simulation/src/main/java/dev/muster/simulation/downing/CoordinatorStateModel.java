package dev.muster.simulation.downing;

import java.util.Arrays;

/**
 * Which run has which shard, as Pekko's coordinators remember it. They share one memory here, as if its writes always reached a
 * majority; whether a shard may be given away follows from what the coordinator's own node sees.
 */
final class CoordinatorStateModel {
    static final int UNASSIGNED = -1;

    private final int[] homes;
    private final long[] epochs;
    private final long[] hosts;
    private int assignmentCount;

    CoordinatorStateModel(int count) {
        hosts = new long[count];
        homes = new int[count];
        epochs = new long[count];
        Arrays.fill(homes, UNASSIGNED);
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

    void assign(int shard, int home) {
        homes[shard] = home;
        epochs[shard]++;
        assignmentCount++;
    }

    /** A run has a shard's entities from now on, or no more. */
    void setHostedShards(int nodeIndex, long hostedShards) {
        for (int shard = 0; shard < hosts.length; shard++) {
            hosts[shard] = BitMasks.contains(hostedShards, shard)
                    ? hosts[shard] | BitMasks.of(nodeIndex)
                    : hosts[shard] & ~BitMasks.of(nodeIndex);
        }
    }

    /**
     * Whoever of {@code members} has the shard is its home in their memory, whatever others have done meanwhile that are no members
     * for them.
     */
    void recoverHomeFromHosts(int shard, long members) {
        long hostingMembers = hosts[shard] & members;
        if (hostingMembers != 0 && (homes[shard] == UNASSIGNED || !BitMasks.contains(members, homes[shard]))) {
            assign(shard, Long.numberOfTrailingZeros(hostingMembers));
        }
    }

    /** How many shards were given to somebody. */
    int assignmentCount() {
        return assignmentCount;
    }
}
