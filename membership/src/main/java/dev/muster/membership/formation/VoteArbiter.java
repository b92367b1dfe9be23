package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterIds;
import dev.muster.membership.rules.FormationRule;
import java.util.List;
import java.util.SortedSet;

/**
 * Lets a cluster stand on its votes alone. Votes expire and are lost in a restart, which takes three further rules:
 *
 * <ul>
 *   <li>A new cluster is on <i>probation</i>. Unless it has a quorum of members within {@code confirmWithin}, it is
 *       dissolved before any of its votes expires.
 *   <li>A node is <i>young</i> while a vote of an earlier node at its address may still matter.
 *   <li>If two clusters have formed all the same, the younger one yields when it sees the other.
 * </ul>
 */
final class VoteArbiter implements Arbiter {
    private final FormationContext context;
    private final FormationView view;
    private final RecordArbiter record;

    /** Whether a quorum may have voted for this cluster before it could read the record. */
    private final boolean defersToRecord;

    private long olderClusterId;
    private long yieldAtNanos;
    private long joinableClusterId;
    private long nextCheckNanos;

    VoteArbiter(FormationContext context, FormationView view, RecordArbiter record, boolean usesRecord) {
        this.context = context;
        this.view = view;
        this.record = record;
        this.defersToRecord = usesRecord && context.settings().initialNodes() > 1;
    }

    boolean isYoung(long nowNanos) {
        return context.settings().initialNodes() > 1
                && nowNanos - context.startNanos()
                        < context.settings().youngPeriod().toNanos()
                && !context.disables(FormationRule.YOUNG_RUNS);
    }

    @Override
    public Ruling ruleOnAttempt(long nowNanos, FormationAttempt attempt, List<FormationOutput> outputs) {
        return Ruling.ACCEPTED;
    }

    @Override
    public Ruling ruleOnFounder(boolean isOverdue, int memberCount, int quorumSize) {
        if (isOverdue && !context.disables(FormationRule.PROBATION)) {
            return Ruling.rejected("dissolved the cluster it had formed, which reached only " + memberCount + " of "
                    + quorumSize + " required members (initial-nodes) within "
                    + context.settings().confirmWithin().toMillis() + " ms");
        } else if (view.clusterToJoin() != 0) {
            return Ruling.rejected("dissolved the cluster it was forming because another cluster already exists");
        }
        return memberCount >= quorumSize ? Ruling.ACCEPTED : Ruling.PENDING;
    }

    @Override
    public Ruling ruleOnOverdueInvitee(NodeId founder) {
        return context.disables(FormationRule.PROBATION)
                ? Ruling.PENDING
                : Ruling.rejected(
                        "left the cluster formed by " + founder.address() + ", as it was not confirmed in time");
    }

    @Override
    public Ruling ruleOnLateMember() {
        return Ruling.rejected("became a member after its invitation had expired and must be restarted");
    }

    /**
     * Rejects the member once an older cluster has been visible for {@code stableFor}. A sole founder's cluster has
     * never depended on votes, so it stays if it has a record that this node cannot see at the moment.
     */
    @Override
    public Ruling ruleOnMember(long nowNanos, long clusterId, SortedSet<NodeId> members) {
        long older = findOlderCluster(clusterId, members);
        if (older != olderClusterId) {
            olderClusterId = older;
            nextCheckNanos = nowNanos;
            yieldAtNanos = nowNanos + context.settings().stableFor().toNanos();
        }
        boolean mayYield = (defersToRecord || (!record.isAvailable() && older == joinableClusterId))
                && !context.disables(FormationRule.YOUNGER_ENDS);
        if (older == 0 || nowNanos - yieldAtNanos < 0 || !mayYield) {
            return Ruling.ACCEPTED;
        }
        return Ruling.rejected("is shutting down because its cluster " + Long.toHexString(clusterId)
                + " found the older cluster " + Long.toHexString(older) + " at "
                + FormationAttempt.formatAddresses(view.joinNodesOf(older))
                + "; restart the node to join the older cluster"
                + (context.listeningPeriod().isZero() && view.isSelfOnlyContactPoint()
                        ? ", and give it the same muster.seeds as the other nodes, because a node without seeds forms its own cluster at once"
                        : ""));
    }

    /**
     * Returns 0 if none may hold a lease. A recorded cluster counts as older, because it never yields. Without a record, a
     * cluster is a stranger unless both have the same store, or both have none.
     */
    private long findOlderCluster(long clusterId, SortedSet<NodeId> members) {
        long oldest = view.oldestActiveCluster(members, peer -> defersToRecord || peer.storeId() == context.storeId());
        return view.findRecordedPeer(id -> defersToRecord && id != clusterId)
                .filter(peer -> peer.lease() == AdvertisedState.LeaseStatus.VALID)
                .map(AdvertisedState::clusterId)
                .orElse(ClusterIds.isOlder(oldest, clusterId) ? oldest : 0);
    }

    /** Requests the join handshake with the older cluster. One that would refuse this node is a stranger. */
    void checkOlderClusterIfDue(long nowNanos, List<FormationOutput> outputs) {
        if (olderClusterId != 0 && olderClusterId != joinableClusterId && nowNanos - nextCheckNanos >= 0) {
            nextCheckNanos = nowNanos + context.settings().attemptTimeout().toNanos();
            outputs.add(new FormationOutput.CheckCluster(olderClusterId, view.joinNodesOf(olderClusterId)));
        }
    }

    void onClusterJoinable(long clusterId) {
        joinableClusterId = clusterId;
    }

    void forgetOlderCluster() {
        olderClusterId = 0;
    }

    /** Returns the time at which this node yields to the older cluster that it sees, or {@code fallbackNanos}. */
    long yieldAtNanosOr(long fallbackNanos) {
        return olderClusterId == 0 ? fallbackNanos : yieldAtNanos;
    }
}
