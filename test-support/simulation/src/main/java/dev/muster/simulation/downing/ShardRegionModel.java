package dev.muster.simulation.downing;

import dev.muster.membership.downing.Phase;
import dev.muster.simulation.downing.SimulatedFrame.PekkoMessage;
import java.util.Arrays;
import java.util.function.ObjIntConsumer;

/**
 * A model of one node's part in Cluster Sharding. It hosts the shards assigned to it, and acts as the coordinator while
 * it is the oldest member. A shard is reassigned only after its host has stopped it, or after the host was removed and
 * can no longer hold a lease.
 */
final class ShardRegionModel {
    private final CoordinatorStateModel shards;
    private final int self;
    private final ObjIntConsumer<PekkoMessage> sender;
    private final long[] seenEpochs;
    private long hostedShards;

    /** Creates a region. {@code sender} sends a message to the node with the given index. */
    ShardRegionModel(CoordinatorStateModel shards, int self, ObjIntConsumer<PekkoMessage> sender) {
        this.shards = shards;
        this.self = self;
        this.sender = sender;
        this.seenEpochs = new long[shards.shardCount()];
        Arrays.fill(seenEpochs, -1);
    }

    /** Returns the bit mask of the shards that this node hosts. */
    long hostedShardsMask() {
        return hostedShards;
    }

    // ---- methods for this node's role as a host of shards

    void onHostShard(PekkoMessage.HostShard command) {
        if (command.epoch() > seenEpochs[command.shard()]) {
            seenEpochs[command.shard()] = command.epoch();
            hostedShards |= BitMasks.of(command.shard());
            shards.setHostedShards(self, hostedShards);
        }
    }

    void onHandOffShard(int from, PekkoMessage.HandOffShard command) {
        if (command.epoch() >= seenEpochs[command.shard()]) {
            seenEpochs[command.shard()] = command.epoch();
            hostedShards &= ~BitMasks.of(command.shard());
            shards.setHostedShards(self, hostedShards);
            sender.accept(new PekkoMessage.ShardStopped(command.shard(), command.epoch()), from);
        }
    }

    /** Releases all shards because the process has terminated. */
    void releaseAllShards() {
        shards.setHostedShards(self, 0);
    }

    // ---- methods for this node's role as the shard coordinator

    /** Returns whether this node is the oldest up or leaving member in the given gossip. */
    boolean isCoordinator(GossipModel gossip) {
        long candidates = gossip.memberMaskIn(Phase.UP, Phase.LEAVING);
        for (long remaining = candidates; remaining != 0; remaining &= remaining - 1) {
            if (gossip.upNumber(Long.numberOfTrailingZeros(remaining)) < gossip.upNumber(self)) {
                return false;
            }
        }
        return BitMasks.contains(candidates, self);
    }

    /**
     * Assigns shards that have no host, and starts the hand-off of shards on leaving members. The shards of removed
     * members are reassigned only if {@code haveUnfencedLeasesExpired} is true, which means that no removed member can
     * still hold a lease and serve them.
     */
    void allocateShards(GossipModel gossip, boolean haveUnfencedLeasesExpired) {
        for (int shard = 0; shard < shards.shardCount(); shard++) {
            shards.reassignToHostingMemberIfOrphaned(shard, gossip.members());
            int home = shards.assignedNodeIndex(shard);
            if (shards.isAssignmentLost(shard, gossip.members()) && gossip.isMember(home)) {
                throw new DowningWorld.DowningViolationException("no member has a replica of the assignment of shard "
                        + shard + " to node " + home + ", so the coordinator can assign it twice");
            }
            boolean needsHost =
                    home == CoordinatorStateModel.UNASSIGNED || (!gossip.isMember(home) && haveUnfencedLeasesExpired);
            if (needsHost) {
                assignShard(gossip, shard);
            } else if (BitMasks.contains(gossip.memberMaskIn(Phase.LEAVING, Phase.EXITING), home)) {
                sender.accept(new PekkoMessage.HandOffShard(shard, shards.assignmentEpoch(shard)), home);
            } else if (gossip.isMember(home)) {
                sender.accept(new PekkoMessage.HostShard(shard, shards.assignmentEpoch(shard)), home);
            }
            shards.replicate(shard, self, gossip.memberMaskIn(Phase.UP, Phase.LEAVING));
        }
    }

    void onShardStopped(int from, PekkoMessage.ShardStopped message, GossipModel gossip) {
        boolean isCurrent = shards.assignedNodeIndex(message.shard()) == from
                && shards.assignmentEpoch(message.shard()) == message.epoch();
        if (isCurrent && isCoordinator(gossip)) {
            assignShard(gossip, message.shard());
        }
    }

    /** Assigns a shard to one of the reachable up members, which is selected by the shard number. */
    private void assignShard(GossipModel gossip, int shard) {
        long hosts = gossip.memberMaskIn(Phase.UP) & ~gossip.unreachableFromAny(gossip.members());
        int skipped = Long.bitCount(hosts) == 0 ? 0 : shard % Long.bitCount(hosts);
        for (int each = 0; each < skipped; each++) {
            hosts &= hosts - 1;
        }
        if (hosts != 0) {
            int home = Long.numberOfTrailingZeros(hosts);
            shards.assign(shard, home);
            sender.accept(new PekkoMessage.HostShard(shard, shards.assignmentEpoch(shard)), home);
        }
    }
}
