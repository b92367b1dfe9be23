package dev.muster.simulation.downing;

import java.util.Arrays;

/**
 * A model of the shard allocation that Pekko's coordinators store. All coordinators share this one instance, as if
 * every write reached every member, unless a run calls {@link #enablePartialReplication()}. Each coordinator uses its
 * own node's gossip to decide whether a shard may be reassigned.
 */
final class CoordinatorStateModel {
    static final int UNASSIGNED = -1;

    /** Pekko's {@code write-majority-plus}. */
    private static final int EXTRA_REPLICAS = 3;

    private final int[] homes;
    private final long[] epochs;
    private final long[] hosts;
    /** For each shard, the members that have no replica of its assignment. */
    private final long[] missedBy;

    private boolean isReplicationPartial;
    private int assignmentCount;

    CoordinatorStateModel(int count) {
        hosts = new long[count];
        missedBy = new long[count];
        homes = new int[count];
        epochs = new long[count];
        Arrays.fill(homes, UNASSIGNED);
    }

    int shardCount() {
        return homes.length;
    }

    int assignedNodeIndex(int shard) {
        return homes[shard];
    }

    /**
     * Returns a number that increases with every assignment of the shard, so that messages about an earlier assignment
     * can be recognized as stale.
     */
    long assignmentEpoch(int shard) {
        return epochs[shard];
    }

    void assign(int shard, int home) {
        homes[shard] = home;
        epochs[shard]++;
        missedBy[shard] = 0;
        assignmentCount++;
    }

    /**
     * Limits writes to a majority of the members plus three, as in Pekko. This models the worst case, in which a
     * shard's home is the first member to be left out and gossip never fills the gap.
     */
    void enablePartialReplication() {
        isReplicationPartial = true;
    }

    /** Records which of {@code members} have a replica of the shard's assignment. */
    void replicate(int shard, int coordinator, long members) {
        if (!isReplicationPartial) {
            return;
        }
        int memberCount = Long.bitCount(members);
        long candidates = members & ~BitMasks.of(coordinator);
        missedBy[shard] = 0;
        for (int missed = memberCount - (memberCount / 2 + 1 + EXTRA_REPLICAS); missed > 0; missed--) {
            boolean isHomeCandidate = homes[shard] != UNASSIGNED && BitMasks.contains(candidates, homes[shard]);
            long next = isHomeCandidate ? BitMasks.of(homes[shard]) : Long.highestOneBit(candidates);
            missedBy[shard] |= next;
            candidates &= ~next;
        }
    }

    /** Returns whether none of {@code members} has a replica of the shard's assignment. */
    boolean isAssignmentLost(int shard, long members) {
        return (members & ~missedBy[shard]) == 0;
    }

    /**
     * Records which shards a node is actually running, given as a bit mask. This can differ from what the coordinator
     * has assigned to it.
     */
    void setHostedShards(int nodeIndex, long hostedShards) {
        for (int shard = 0; shard < hosts.length; shard++) {
            hosts[shard] = BitMasks.contains(hostedShards, shard)
                    ? hosts[shard] | BitMasks.of(nodeIndex)
                    : hosts[shard] & ~BitMasks.of(nodeIndex);
        }
    }

    /**
     * If the shard is not assigned to any of {@code members} but one of them is running it, assigns the shard to that
     * member. This undoes assignments by the coordinator of another cluster, which these members would never have seen.
     */
    void reassignToHostingMemberIfOrphaned(int shard, long members) {
        long hostingMembers = hosts[shard] & members;
        if (hostingMembers != 0 && (homes[shard] == UNASSIGNED || !BitMasks.contains(members, homes[shard]))) {
            assign(shard, Long.numberOfTrailingZeros(hostingMembers));
        }
    }

    /** Returns the total number of shard assignments so far, over all shards. */
    int assignmentCount() {
        return assignmentCount;
    }
}
