package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.rules.FormationRule;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node may request votes to form a cluster, and whether the votes it has collected are a quorum.
 * This class has no mutable state of its own.
 */
final class CandidacyPolicy {
    private final FormationView view;
    private final RecordedClusterTracker recordedCluster;
    private final FormationContext context;

    CandidacyPolicy(FormationContext context, FormationView view, RecordedClusterTracker recordedCluster) {
        this.context = context;
        this.view = view;
        this.recordedCluster = recordedCluster;
    }

    /**
     * Returns the human-readable reason why this node may not request votes now, or null if it may.
     *
     * @param maturity the maturity of this node
     */
    @Nullable
    String findBlockingReason(long nowNanos, FormationMessage.Maturity maturity) {
        if (!view.hasLookupResult()) {
            return "is waiting for the first lookup of its contact points";
        }
        NodeId earlier = view.findNodeOfEarlierRelease(
                nowNanos, context.listeningPeriod().multipliedBy(2));
        if (earlier != null && !recordedCluster.isRecordKept()) {
            return "is waiting for " + earlier.address() + ", which runs an earlier release of Muster. "
                    + RecordedClusterTracker.FULL_STOP;
        }
        if (!view.isSelfContactPoint()) {
            return "is not one of its contact points [" + FormationAttempt.formatContacts(view.contacts())
                    + "], so it is waiting for one of them to form or join a cluster; " + describeVisibleNodes();
        }
        if (context.settings().source() instanceof ContactSource.Store && !recordedCluster.isRecordKept()) {
            return "cannot discover other nodes, because its store has no table for the cluster record; add it with: "
                    + "./muster ctl schema --apply";
        }
        String storeReason = recordedCluster.findBlockingReason(nowNanos);
        String voteReason = findVoteBlockingReason(nowNanos, maturity);
        if (storeReason == null && voteReason == null && isListening(nowNanos)) {
            return "is listening for " + context.listeningPeriod().toMillis()
                    + " ms for the members of a running cluster, because no store records whether one exists";
        }
        if (storeReason == null || voteReason == null) {
            return storeReason == null ? voteReason : storeReason;
        }
        return recordedCluster.hasRecord() ? storeReason + "; this node also " + voteReason : storeReason;
    }

    private boolean isListening(long nowNanos) {
        return !recordedCluster.isRecordKept()
                && nowNanos - context.startNanos() < context.listeningPeriod().toNanos()
                && !context.disables(FormationRule.LISTEN_FIRST);
    }

    /** Returns whether nothing but the cluster record keeps this node from requesting votes. */
    boolean isReadyToFound(long nowNanos, FormationMessage.Maturity maturity) {
        return view.isSelfContactPoint() && findVoteBlockingReason(nowNanos, maturity) == null;
    }

    private @Nullable String findVoteBlockingReason(long nowNanos, FormationMessage.Maturity maturity) {
        if (context.settings().initialNodes() == 1 && view.isSelfOnlyContactPoint()) {
            return null;
        }
        List<NodeId> forming = view.liveContactPeersOfKind(AdvertisedState.Kind.FORMING);
        if (!forming.isEmpty()) {
            return "is waiting while " + FormationAttempt.formatAddresses(forming) + " tries to form a cluster";
        }
        if (!context.disables(FormationRule.QUORUM)) {
            String quorumReason = findQuorumBlockingReason(maturity);
            if (quorumReason != null) {
                return quorumReason;
            }
        }
        NodeId lowest = lowestEligibleNode();
        if (!lowest.equals(context.self()) && !recordedCluster.isOwnAttempt()) {
            return "is waiting for " + lowest.address() + ", which has the lowest address, to form a cluster";
        }
        long stableAtNanos =
                view.stableSinceNanos() + context.settings().stableFor().toNanos();
        if (nowNanos - stableAtNanos < 0 && !context.disables(FormationRule.STABLE_VIEW)) {
            return "is waiting until the live contact points have been stable for "
                    + context.settings().stableFor().toMillis() + " ms";
        }
        return null;
    }

    /** Returns the number of nodes, including this one, that must vote for a new cluster and then join it. */
    int quorumSize() {
        return recordedCluster.quorumSize(context.settings().initialNodes());
    }

    private @Nullable String findQuorumBlockingReason(FormationMessage.Maturity maturity) {
        int quorumSize = quorumSize();
        if (view.liveContacts().size() < quorumSize) {
            return "sees " + view.liveContacts().size() + " of the " + quorumSize
                    + " required contact points (initial-nodes); no node was found at ["
                    + FormationAttempt.formatContacts(view.missingContacts()) + "]";
        }
        if (areAllSeedsLiveAndUnformed()) {
            return null;
        }
        int matureCount = view.liveContactPeersOfKind(AdvertisedState.Kind.UNFORMED)
                        .size()
                + view.liveContactPeersOfKind(AdvertisedState.Kind.JOINER).size()
                + (maturity == FormationMessage.Maturity.MATURE ? 1 : 0);
        if (matureCount < quorumSize) {
            return "is waiting until " + quorumSize + " contact points have been running for "
                    + context.settings().youngPeriod().toMillis()
                    + " ms, because they may have voted before a restart; no node was found at ["
                    + FormationAttempt.formatContacts(view.missingContacts()) + "]";
        }
        return maturity == FormationMessage.Maturity.MATURE
                ? null
                : "is waiting until it has been running for "
                        + context.settings().youngPeriod().toMillis()
                        + " ms, because it may have voted before a restart";
    }

    /**
     * Returns whether the contact points are a fixed list, and every one of them is live and belongs to no cluster.
     * Only then do young votes count.
     */
    private boolean areAllSeedsLiveAndUnformed() {
        int unformedCount = view.isSelfContactPoint() ? 1 : 0;
        for (AdvertisedState.Kind kind :
                List.of(AdvertisedState.Kind.YOUNG, AdvertisedState.Kind.UNFORMED, AdvertisedState.Kind.JOINER)) {
            unformedCount += view.liveContactPeersOfKind(kind).size();
        }
        return context.settings().source() instanceof ContactSource.Listed
                && view.areAllContactsCoveredBy(view.liveContacts())
                && unformedCount == view.liveContacts().size();
    }

    /**
     * Returns whether the attempt has enough votes to form a cluster: either a quorum of mature votes, or a vote from
     * every contact point of a fixed list.
     */
    boolean hasQuorum(FormationAttempt attempt, FormationMessage.Maturity maturity) {
        var votersWithSelf = attempt.voters();
        votersWithSelf.add(context.self());
        if (context.disables(FormationRule.VOTES)) {
            return true;
        }
        if (context.disables(FormationRule.QUORUM)) {
            return attempt.pendingNodes().isEmpty();
        }
        int matureCount = attempt.countMatureVotes() + (maturity == FormationMessage.Maturity.MATURE ? 1 : 0);
        return matureCount >= quorumSize()
                || (context.settings().source() instanceof ContactSource.Listed
                        && votersWithSelf.size() >= context.settings().initialNodes()
                        && view.areAllContactsCoveredBy(votersWithSelf));
    }

    private NodeId lowestEligibleNode() {
        List<NodeId> eligible = new ArrayList<>(view.liveContactPeersOfKind(AdvertisedState.Kind.UNFORMED));
        if (areAllSeedsLiveAndUnformed()) {
            eligible.addAll(view.liveContactPeersOfKind(AdvertisedState.Kind.YOUNG));
        }
        eligible.add(context.self());
        eligible.sort(null);
        return eligible.get(0);
    }

    private String describeVisibleNodes() {
        return view.peers().isEmpty()
                ? "it sees no other node"
                : "it sees " + view.peers().size() + " other nodes, none of which is a cluster member";
    }
}
