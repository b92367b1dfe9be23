package dev.muster.runtime.coordination;

import dev.muster.membership.NodeLease;
import dev.muster.membership.downing.LeaseCheckedScope;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;

/**
 * Tracks the cluster's members, and reports to {@link LockMembership} which nodes have terminated.
 *
 * <p>A node with a claim can be unknown here for two reasons: it was removed long ago, or its join event has not
 * arrived yet. The node was up when it made the claim, so every member that hosts entities already had it in its gossip
 * state. This actor therefore requests a fresh cluster state from Pekko. If the node is missing from that state, it was
 * removed.
 */
final class LockMembershipActor extends AbstractActor {
    private final Map<Long, Member> membersByUid;
    private final LockMembership membership;
    private final NodeLease lease;
    private final Cluster cluster = Cluster.get(getContext().getSystem());
    private final Set<Long> uidsBeingChecked = new HashSet<>();
    /** The nodes for which a cluster state has been requested, in the order in which the replies will arrive. */
    private final Queue<Long> uidsAwaitingState = new ArrayDeque<>();

    record CheckTermination(long nodeUid) {}

    private record NodeTerminated(long nodeUid) {}

    LockMembershipActor(Map<Long, Member> membersByUid, LockMembership membership, NodeLease lease) {
        this.membersByUid = membersByUid;
        this.membership = membership;
        this.lease = lease;
    }

    @Override
    public void preStart() {
        cluster.subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.MemberEvent.class);
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(ClusterEvent.MemberRemoved.class, event -> onMemberRemoved(uidOf(event.member())))
                .match(ClusterEvent.MemberEvent.class, event -> membersByUid.put(uidOf(event.member()), event.member()))
                .match(CheckTermination.class, checkTermination -> startTerminationCheck(checkTermination.nodeUid()))
                .match(
                        ClusterEvent.CurrentClusterState.class,
                        state -> onClusterState(uidsAwaitingState.remove(), state))
                .match(NodeTerminated.class, nodeTerminated -> onNodeTerminated(nodeTerminated.nodeUid()))
                .build();
    }

    private void onMemberRemoved(long nodeUid) {
        membersByUid.remove(nodeUid);
        startTerminationCheck(nodeUid);
    }

    private void startTerminationCheck(long nodeUid) {
        if (!cluster.isTerminated() && uidsBeingChecked.add(nodeUid)) {
            uidsAwaitingState.add(nodeUid);
            cluster.sendCurrentClusterState(getSelf());
        }
    }

    /**
     * Decides from a fresh cluster state whether a node was removed. A state that lacks the local node proves nothing
     * about other nodes. A removed node counts as terminated only after the same delay that precedes the reallocation
     * of its shards.
     */
    private void onClusterState(long nodeUid, ClusterEvent.CurrentClusterState state) {
        Set<Long> memberUids = new HashSet<>();
        state.getMembers().forEach(member -> memberUids.add(uidOf(member)));
        if (memberUids.contains(nodeUid)
                || !memberUids.contains(cluster.selfUniqueAddress().longUid())) {
            uidsBeingChecked.remove(nodeUid);
            return;
        }
        ActorRef self = getSelf();
        Duration margin = Duration.ofNanos(LeaseCheckedScope.call(cluster.downingProvider()::downRemovalMargin)
                .toNanos());
        NodeThreads.of(getContext().getSystem())
                .delayed(margin, getContext().getDispatcher())
                .execute(() ->
                        lease.othersEnded().thenRun(() -> self.tell(new NodeTerminated(nodeUid), ActorRef.noSender())));
    }

    private void onNodeTerminated(long nodeUid) {
        uidsBeingChecked.remove(nodeUid);
        membership.onTerminated(nodeUid);
    }

    private static long uidOf(Member member) {
        return member.uniqueAddress().longUid();
    }
}
