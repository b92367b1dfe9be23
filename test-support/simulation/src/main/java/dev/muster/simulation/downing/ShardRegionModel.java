package dev.muster.simulation.downing;

import dev.muster.membership.downing.Phase;
import dev.muster.simulation.downing.SimulatedFrame.PekkoMessage;
import java.util.Arrays;
import java.util.function.ObjIntConsumer;

/**
 * One run's part in sharding: it hosts what it is told to, and while it is the oldest member it tells others. A shard goes to
 * somebody else only once its host has stopped it, or was removed and nobody says that it may still act.
 */
final class ShardRegionModel {
    private final CoordinatorStateModel shards;
    private final int self;
    private final ObjIntConsumer<PekkoMessage> sender;
    private final long[] seenEpochs;
    private long hostedShards;

    /** Sends with {@code sender}. */
    ShardRegionModel(CoordinatorStateModel shards, int self, ObjIntConsumer<PekkoMessage> sender) {
        this.shards = shards;
        this.self = self;
        this.sender = sender;
        this.seenEpochs = new long[shards.count()];
        Arrays.fill(seenEpochs, -1);
    }

    /** The shards whose entities live here. */
    long hostedShards() {
        return hostedShards;
    }

    // ---- as a host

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

    /** Its process has ended. */
    void onTerminated() {
        shards.setHostedShards(self, 0);
    }

    // ---- as the coordinator

    /** Whether this run is the oldest that counts, as far as it sees. */
    boolean isCoordinator(GossipModel gossip) {
        long candidates = gossip.membersIn(Phase.UP, Phase.LEAVING);
        for (long remaining = candidates; remaining != 0; remaining &= remaining - 1) {
            if (gossip.upNumber(Long.numberOfTrailingZeros(remaining)) < gossip.upNumber(self)) {
                return false;
            }
        }
        return BitMasks.contains(candidates, self);
    }

    /** Gives shards away that have no host, and takes them from who leaves. Others may have ended or not. */
    void allocateShards(GossipModel gossip, boolean haveUnfencedLeasesExpired) {
        for (int shard = 0; shard < shards.count(); shard++) {
            shards.recoverHomeFromHosts(shard, gossip.members());
            int home = shards.home(shard);
            boolean needsHost =
                    home == CoordinatorStateModel.UNASSIGNED || (!gossip.isMember(home) && haveUnfencedLeasesExpired);
            if (needsHost) {
                assignShard(gossip, shard);
            } else if (BitMasks.contains(gossip.membersIn(Phase.LEAVING, Phase.EXITING), home)) {
                sender.accept(new PekkoMessage.HandOffShard(shard, shards.epoch(shard)), home);
            } else if (gossip.isMember(home)) {
                sender.accept(new PekkoMessage.HostShard(shard, shards.epoch(shard)), home);
            }
        }
    }

    void onShardStopped(int from, PekkoMessage.ShardStopped message, GossipModel gossip) {
        boolean isCurrent = shards.home(message.shard()) == from && shards.epoch(message.shard()) == message.epoch();
        if (isCurrent && isCoordinator(gossip)) {
            assignShard(gossip, message.shard());
        }
    }

    /** Each shard has its own favorite among those who are up and reached. */
    private void assignShard(GossipModel gossip, int shard) {
        long hosts = gossip.membersIn(Phase.UP) & ~gossip.unreachableFromAny(gossip.members());
        int skipped = Long.bitCount(hosts) == 0 ? 0 : shard % Long.bitCount(hosts);
        for (int each = 0; each < skipped; each++) {
            hosts &= hosts - 1;
        }
        if (hosts != 0) {
            int home = Long.numberOfTrailingZeros(hosts);
            shards.assign(shard, home);
            sender.accept(new PekkoMessage.HostShard(shard, shards.epoch(shard)), home);
        }
    }
}
