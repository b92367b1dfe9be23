package dev.muster.runtime.admin;

import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionReview;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.Sharding;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What one node knows of members, shards and decisions, as records that {@link AdminJson} writes. None has user data, and nothing here waits. */
public final class AdminViews {
    private AdminViews() {}

    /**
     * A member as this node sees it.
     *
     * @param uid tells this run from others at the address, in hexadecimal
     * @param status joining, up, leaving or down
     * @param liveness alive, suspect or unreachable; null for this node, and while failure detection does not know the member
     * @param link up, or down if only others reach it; null as {@code liveness} is
     * @param suspicion how improbable its silence is: {@link PeerHealth#suspicionLevel}
     * @param roundTripMillis the 99th percentile; null before the first
     */
    public record MemberRow(
            String address,
            String uid,
            String status,
            boolean reachable,
            boolean self,
            List<String> roles,
            @Nullable String liveness,
            @Nullable String link,
            double suspicion,
            @Nullable Double roundTripMillis) {}

    /**
     * A shard that this node hosts.
     *
     * @param entities how many are in memory
     * @param handingOffMillis for how long it has been on its way to another node; null if it is not
     * @param awaited the members for whose messages the hand-off waits
     */
    public record ShardRow(
            String type,
            int shard,
            long epoch,
            int entities,
            double perSecond,
            @Nullable Long handingOffMillis,
            List<String> awaited) {}

    /**
     * All shards of one type on this node.
     *
     * @param shards how many it hosts
     * @param held how many messages wait here for the owner of their shard, wherever that is
     */
    public record TypeRow(String type, int shards, int entities, double perSecond, int handingOff, int held) {}

    /**
     * Whom this node has downed.
     *
     * @param ground crash, split, lost, removed or no_lease: {@link Decision.Ground}
     */
    public record DecisionRow(String ground, List<String> victims, String strategy, String sentence) {}

    /** The members, in the order of their addresses. */
    public static List<MemberRow> memberRows(Membership membership) {
        NodeId self = membership.self().node();
        MembershipHealth health = membership.health();
        return membership.members().stream()
                .map(member -> toMemberRow(member, self, health.find(member.node())))
                .toList();
    }

    private static MemberRow toMemberRow(Member member, NodeId self, Optional<PeerHealth> peer) {
        return new MemberRow(
                member.node().address(),
                formatUid(member.node()),
                lowerCaseName(member.status()),
                member.isReachable(),
                member.node().equals(self),
                List.copyOf(member.roles()),
                peer.map(peerHealth -> lowerCaseName(peerHealth.liveness())).orElse(null),
                peer.map(peerHealth -> lowerCaseName(peerHealth.link())).orElse(null),
                peer.map(PeerHealth::suspicionLevel).orElse(0.0),
                peer.map(PeerHealth::roundTrip)
                        .map(time -> time.toNanos() / 1e6)
                        .orElse(null));
    }

    /** The shards of a type that this node hosts, by number. */
    public static List<ShardRow> hostedShardRows(Sharding sharding, EntityType<?> type) {
        return toHostedShardRows(type, sharding.shards(type.type()));
    }

    private static List<ShardRow> toHostedShardRows(EntityType<?> type, List<ShardView> shards) {
        String name = type.name();
        return shards.stream()
                .filter(shard -> shard.epoch() != 0 || shard.handingOff() != null)
                .map(shard -> toShardRow(name, shard))
                .toList();
    }

    private static ShardRow toShardRow(String type, ShardView shard) {
        Duration handingOff = shard.handingOff();
        return new ShardRow(
                type,
                shard.number(),
                shard.epoch(),
                shard.entities(),
                shard.perSecond(),
                handingOff == null ? null : handingOff.toMillis(),
                addressesOf(shard.awaited()));
    }

    /** The sums of a type on this node. */
    public static TypeRow typeTotals(Sharding sharding, EntityType<?> type) {
        List<ShardView> all = sharding.shards(type.type());
        List<ShardRow> hosted = toHostedShardRows(type, all);
        return new TypeRow(
                type.name(),
                hosted.size(),
                hosted.stream().mapToInt(ShardRow::entities).sum(),
                hosted.stream().mapToDouble(ShardRow::perSecond).sum(),
                (int) hosted.stream()
                        .filter(shard -> shard.handingOffMillis() != null)
                        .count(),
                all.stream().mapToInt(ShardView::held).sum());
    }

    /** One of {@link Membership#decisions}. */
    public static DecisionRow toDecisionRow(Decision decision) {
        return new DecisionRow(
                lowerCaseName(decision.ground()),
                addressesOf(decision.victims()),
                decision.strategy().name(),
                DecisionReview.of(decision).summary());
    }

    static String formatUid(NodeId node) {
        return Long.toHexString(node.uid());
    }

    static String lowerCaseName(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private static List<String> addressesOf(List<NodeId> nodes) {
        return nodes.stream().map(NodeId::address).toList();
    }
}
