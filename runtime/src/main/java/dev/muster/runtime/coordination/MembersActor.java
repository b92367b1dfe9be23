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
final class MembersActor extends AbstractActor {
    private final Members members;
    private final NodeLease lease;
    private final Sharding sharding;
    private final Cluster cluster = Cluster.get(getContext().getSystem());
    private final Set<Long> checking = new HashSet<>();
    /** Those of them for which Pekko's state is to come, in the order in which it does. */
    private final Queue<Long> asked = new ArrayDeque<>();

    /** Asks whether a node has ended. */
    record Check(long node) {}

    private record Ended(long node) {}

    MembersActor(Members members, NodeLease lease, Sharding sharding) {
        this.members = members;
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
                .match(ClusterEvent.MemberRemoved.class, event -> removed(Members.uidOf(event.member())))
                .match(ClusterEvent.MemberEvent.class, event -> members.put(event.member()))
                .match(Check.class, check -> check(check.node()))
                .match(ClusterEvent.CurrentClusterState.class, state -> judge(asked.remove(), state))
                .match(Ended.class, ended -> ended(ended.node()))
                .build();
    }

    private void removed(long node) {
        members.remove(node);
        check(node);
    }

    private void check(long node) {
        if (!cluster.isTerminated() && checking.add(node)) {
            asked.add(node);
            cluster.sendCurrentClusterState(getSelf());
        }
    }

    /** A state without this node says nothing about others. A removed node is waited for as long as it is before its shards are given away. */
    private void judge(long node, ClusterEvent.CurrentClusterState state) {
        Set<Long> present = new HashSet<>();
        state.getMembers().forEach(member -> present.add(Members.uidOf(member)));
        if (present.contains(node)
                || !present.contains(cluster.selfUniqueAddress().longUid())) {
            checking.remove(node);
            return;
        }
        ActorRef self = getSelf();
        long marginNanos = cluster.downingProvider().downRemovalMargin().toNanos();
        CompletableFuture.delayedExecutor(
                        marginNanos, TimeUnit.NANOSECONDS, getContext().getDispatcher())
                .execute(() -> lease.othersEnded().thenRun(() -> self.tell(new Ended(node), ActorRef.noSender())));
    }

    /** A lock that does not get the request wakes by its timer. */
    private void ended(long node) {
        checking.remove(node);
        members.end(node).forEach(id -> sharding.entity(LockEntity.class, id).ask(new LockEntity.Wake()));
    }
}
