package dev.muster.runtime.console;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionReview;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.runtime.admin.AdminViews;
import dev.muster.runtime.feature.NodeServices;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What the picture of the cluster shows about this node and the members that it sees. It contains no user data.
 *
 * @param run identifies this process among those that have used the same address
 * @param leaseMillis the time until this node's lease expires; 0 without a valid lease, and null if leases are off
 * @param threshold the suspicion level of one unanswered probe
 * @param probes the latest probes and acks, oldest first
 * @param decisions the last {@value #MAX_DECISIONS} downing decisions, oldest first
 */
record MembershipPicture(
        String run,
        String address,
        @Nullable Long leaseMillis,
        double threshold,
        List<AdminViews.MemberRow> members,
        List<ProbeRow> probes,
        List<DecisionRow> decisions) {
    private static final int MAX_DECISIONS = 3;

    record ProbeRow(long number, String kind, String peer) {}

    /** A decision. Its victims are given as {@code address#uid}, like {@code run}. */
    record DecisionRow(String ground, List<String> victims, String sentence) {}

    static MembershipPicture capture(NodeServices node) {
        SwimExtension swim = SwimExtension.get(node.system().classicSystem());
        NodeId self = node.self().node();
        Duration left = node.lease().left();
        List<Decision> decisions = node.membership().decisions();
        return new MembershipPicture(
                self.toString(),
                self.address(),
                left.toNanos() == Long.MAX_VALUE ? null : left.toMillis(),
                swim.suspicionThreshold(),
                ClusterSection.selectMembersToShow(AdminViews.memberRows(node.membership())),
                swim.readProbes().stream()
                        .map(probe -> new ProbeRow(
                                probe.number(),
                                lowerCase(probe.kind()),
                                probe.peer().address()))
                        .toList(),
                decisions.stream()
                        .skip(Math.max(0, decisions.size() - MAX_DECISIONS))
                        .map(decision -> new DecisionRow(
                                lowerCase(decision.ground()),
                                decision.victims().stream()
                                        .map(NodeId::toString)
                                        .toList(),
                                DecisionReview.of(decision).summary()))
                        .toList());
    }

    private static String lowerCase(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
