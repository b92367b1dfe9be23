package dev.muster.runtime.coordination;

import dev.muster.membership.NodeLease;
import dev.muster.sharding.Sharding;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;

/**
 * Finds out which nodes have ended.
 *
 * <p>A node with a claim may be unknown here because it was removed long ago, or because the event of its joining is still on its way. It was up when it
 * made the claim, so all members that host entities had it in their gossip. If it is missing from a state that Pekko is asked for afterwards, it was
 * removed.
 */
final class LockMembershipActor extends AbstractActor {
    private final LockMembership membership;
    private final NodeLease lease;
    private final Sharding sharding;
    private final Cluster cluster = Cluster.get(getContext().getSystem());
    private final Set<Long> uidsBeingChecked = new HashSet<>();
    /** Those of them for which Pekko's state is to come, in the order in which it does. */
    private final Queue<Long> uidsAwaitingState = new ArrayDeque<>();

    /** Asks whether a node has ended. */
    record CheckTermination(long nodeUid) {}

    private record NodeTerminated(long nodeUid) {}

    LockMembershipActor(LockMembership membership, NodeLease lease, Sharding sharding) {
        this.membership = membership;
        this.lease = lease;
        this.sharding = sharding;
    }

    @Override
    public void preStart() {
        cluster.subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.MemberEvent.class);
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(ClusterEvent.MemberRemoved.class, event -> onMemberRemoved(LockMembership.uidOf(event.member())))
                .match(ClusterEvent.MemberEvent.class, event -> membership.putMember(event.member()))
                .match(CheckTermination.class, checkTermination -> startTerminationCheck(checkTermination.nodeUid()))
                .match(
                        ClusterEvent.CurrentClusterState.class,
                        state -> onClusterState(uidsAwaitingState.remove(), state))
                .match(NodeTerminated.class, nodeTerminated -> onNodeTerminated(nodeTerminated.nodeUid()))
                .build();
    }

    private void onMemberRemoved(long nodeUid) {
        membership.removeMember(nodeUid);
        startTerminationCheck(nodeUid);
    }

    private void startTerminationCheck(long nodeUid) {
        if (!cluster.isTerminated() && uidsBeingChecked.add(nodeUid)) {
            uidsAwaitingState.add(nodeUid);
            cluster.sendCurrentClusterState(getSelf());
        }
    }

    /** A state without this node says nothing about others. A removed node is waited for as long as it is before its shards are given away. */
    private void onClusterState(long nodeUid, ClusterEvent.CurrentClusterState state) {
        Set<Long> memberUids = new HashSet<>();
        state.getMembers().forEach(member -> memberUids.add(LockMembership.uidOf(member)));
        if (memberUids.contains(nodeUid)
                || !memberUids.contains(cluster.selfUniqueAddress().longUid())) {
            uidsBeingChecked.remove(nodeUid);
            return;
        }
        ActorRef self = getSelf();
        long marginNanos = cluster.downingProvider().downRemovalMargin().toNanos();
        CompletableFuture.delayedExecutor(
                        marginNanos, TimeUnit.NANOSECONDS, getContext().getDispatcher())
                .execute(() ->
                        lease.othersEnded().thenRun(() -> self.tell(new NodeTerminated(nodeUid), ActorRef.noSender())));
    }

    /** A lock that does not get the request wakes by its timer. */
    private void onNodeTerminated(long nodeUid) {
        uidsBeingChecked.remove(nodeUid);
        membership
                .markTerminated(nodeUid)
                .forEach(id -> sharding.entity(LockEntity.class, id).ask(new LockEntity.Wake()));
    }
}
