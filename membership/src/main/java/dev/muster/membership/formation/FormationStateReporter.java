package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Derives the two things that a node reports about its formation progress, and emits an output when either changes: the
 * {@link AdvertisedState} that is gossiped to other nodes, and a status text for operators. The status text continues a
 * sentence that starts with "This node".
 */
final class FormationStateReporter {
    private static final int MIN_PEERS_TO_HIDE_LAPSES = 8;
    private static final long MAX_HIDDEN_LAPSE_NANOS = Duration.ofSeconds(5).toNanos();

    private final CandidacyPolicy candidacyPolicy;
    private final FormationView view;
    private final FormationCandidate candidate;
    private final FormationVoter voter;
    private final AdmissionCheck admissionCheck;
    private AdvertisedState.LeaseStatus lease = AdvertisedState.LeaseStatus.UNKNOWN;
    private long leaseSeenNanos;
    private @Nullable AdvertisedState lastAdvertised;
    private String statusText = "";
    private String outReason = "";

    FormationStateReporter(
            CandidacyPolicy candidacyPolicy,
            FormationView view,
            FormationCandidate candidate,
            FormationVoter voter,
            AdmissionCheck admissionCheck) {
        this.admissionCheck = admissionCheck;
        this.candidacyPolicy = candidacyPolicy;
        this.view = view;
        this.candidate = candidate;
        this.voter = voter;
    }

    /** A large cluster is not told of a brief lapse, because overload causes one on every node at once. */
    void setHasLease(long nowNanos, boolean hasLease) {
        if (hasLease) {
            lease = AdvertisedState.LeaseStatus.VALID;
            leaseSeenNanos = nowNanos;
        } else if (lease != AdvertisedState.LeaseStatus.VALID
                || view.peers().size() < MIN_PEERS_TO_HIDE_LAPSES
                || nowNanos - leaseSeenNanos >= MAX_HIDDEN_LAPSE_NANOS) {
            lease = AdvertisedState.LeaseStatus.NONE;
        }
    }

    void setOutReason(String reason) {
        outReason = reason;
    }

    AdvertisedState advertisedState() {
        return lastAdvertised == null ? AdvertisedState.withoutCluster(AdvertisedState.Kind.YOUNG) : lastAdvertised;
    }

    String statusText() {
        return statusText;
    }

    void reportChanges(
            long nowNanos,
            FormationStage stage,
            FormationMessage.Maturity maturity,
            TargetCluster target,
            long storeId,
            boolean isRecorded,
            List<FormationOutput> outputs) {
        AdvertisedState advertisedState =
                computeAdvertisedState(stage, maturity, target).withStore(storeId, isRecorded);

        if (!advertisedState.equals(lastAdvertised)) {
            lastAdvertised = advertisedState;
            outputs.add(new FormationOutput.Advertise(advertisedState));
        }
        String text = describeStatus(nowNanos, stage, maturity, target);
        if (!text.equals(statusText)) {
            statusText = text;
            outputs.add(new FormationOutput.ReportStatus(text));
        }
    }

    private AdvertisedState computeAdvertisedState(
            FormationStage stage, FormationMessage.Maturity maturity, TargetCluster target) {
        AdvertisedState.Kind matureKind =
                view.isSelfContactPoint() ? AdvertisedState.Kind.UNFORMED : AdvertisedState.Kind.JOINER;
        return switch (stage) {
            case FOUNDING, INVITED -> AdvertisedState.forming(target.clusterId());
            case MEMBER -> AdvertisedState.member(target.clusterId(), lease);
            case OUT -> AdvertisedState.withoutCluster(AdvertisedState.Kind.OUT);
            case SEEKING, ATTEMPTING, JOINING ->
                AdvertisedState.withoutCluster(
                        maturity == FormationMessage.Maturity.YOUNG ? AdvertisedState.Kind.YOUNG : matureKind);
        };
    }

    /** Returns the status text for operators, or an empty string if there is nothing to report. */
    private String describeStatus(
            long nowNanos, FormationStage stage, FormationMessage.Maturity maturity, TargetCluster target) {
        String others = describeOtherClusters(
                stage == FormationStage.JOINING && view.clusterToJoin() != 0
                        ? view.clusterToJoin()
                        : target.clusterId());
        return switch (stage) {
            case SEEKING -> describeSeeking(nowNanos, maturity);
            case ATTEMPTING -> "is requesting votes from its contact points";
            case FOUNDING ->
                "has formed a cluster and is waiting for it to reach " + candidacyPolicy.quorumSize() + " members";
            case INVITED ->
                "is joining the cluster that " + FormationAttempt.formatAddresses(target.joinNodes()) + " is forming";
            case JOINING -> describeJoining(target) + others;
            case MEMBER ->
                others.isEmpty() ? "" : "is a member of cluster " + Long.toHexString(target.clusterId()) + others;
            case OUT -> outReason;
        };
    }

    private String describeJoining(TargetCluster target) {
        Optional<NodeId> predecessor = admissionCheck.predecessor();
        if (predecessor.isPresent()) {
            return "is waiting for its cluster to remove " + predecessor.get() + ", an earlier node at this address; "
                    + "if that node is still running, give this one another address";
        }
        List<NodeId> silent = admissionCheck.silentMembersOf(view.clusterToJoin());
        if (!silent.isEmpty()) {
            return "is waiting to join until the live members [" + FormationAttempt.formatAddresses(silent)
                    + "] answer it; if this lasts, repair the link between "
                    + view.self().address()
                    + " and those members, which is broken or slow in at least one direction";
        }
        return target.joinNodes().isEmpty()
                ? "is asking the members of its cluster whether it may join"
                : "is joining cluster " + Long.toHexString(target.clusterId()) + " through "
                        + FormationAttempt.formatAddresses(target.joinNodes());
    }

    private String describeSeeking(long nowNanos, FormationMessage.Maturity maturity) {
        if (voter.hasVoted()) {
            return "has voted for " + voter.currentVote().candidate().address() + ", which is trying to form a cluster";
        }
        String blockingReason = candidacyPolicy.findBlockingReason(nowNanos, maturity);
        return blockingReason != null
                ? blockingReason
                : "will retry forming a cluster shortly; the last attempt failed: " + candidate.lastFailure();
    }

    private String describeOtherClusters(long clusterId) {
        List<String> others = new ArrayList<>();
        view.visibleMembersByCluster().forEach((id, count) -> {
            if (id != clusterId) {
                others.add(Long.toHexString(id) + " with " + count + " visible members");
            }
        });
        return others.isEmpty() ? "" : "; another cluster exists: " + String.join(", ", others);
    }
}
