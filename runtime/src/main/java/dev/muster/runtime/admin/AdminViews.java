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

/**
 * Converts this node's view of members, shards and downing decisions into records that {@link AdminJson} serializes.
 * The records contain no user data, and no method blocks. Component names are JSON field names.
 */
public final class AdminViews {
    private AdminViews() {}

    /**
     * A member as this node sees it.
     *
     * @param uid in hexadecimal; distinguishes this node from earlier and later ones at the same address
     * @param status joining, up, leaving or down
     * @param liveness alive, suspect or unreachable; null for this node, and for a member that the failure detector
     *     does not track yet
     * @param link up, or down if only other nodes reach the member; null if {@code liveness} is null
     * @param suspicion the member's {@linkplain PeerHealth#suspicionLevel suspicion level}
     * @param roundTripMillis the 99th percentile of the round-trip time; null before the first measurement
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
     * @param entities the number of entities in memory
     * @param handingOffMillis how long the shard's hand-off has been running; null if there is none
     * @param awaited the members whose in-flight messages the hand-off is waiting for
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
     * The totals over all shards of one entity type on this node.
     *
     * @param shards the number of shards that this node hosts
     * @param held the number of messages that are buffered on this node until the owner of their shard is known
     */
    public record TypeRow(String type, int shards, int entities, double perSecond, int handingOff, int held) {}

    /**
     * A downing decision of this node.
     *
     * @param ground the {@link Decision.Ground} in lower case: crash, split, lost, removed or no_lease
     */
    public record DecisionRow(String ground, List<String> victims, String strategy, String sentence) {}

    /** Returns one row per member, ordered by address. */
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

    /** Returns the shards of a type that this node hosts, ordered by shard number. */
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

    public static boolean isApplicationType(EntityType<?> type) {
        return !type.name().startsWith("muster-");
    }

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
