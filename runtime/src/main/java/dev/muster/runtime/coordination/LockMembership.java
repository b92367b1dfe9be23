package dev.muster.runtime.coordination;

import dev.muster.membership.NodeLease;
import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.jspecify.annotations.Nullable;

/**
 * The view of cluster membership that the lock entities on this node share. It records which nodes, identified by uid,
 * are members and which have terminated, so that their claims can be dropped. {@link LockMembershipActor} keeps it up
 * to date. Thread safe.
 */
final class LockMembership {
    /** Evicting an entry is harmless, because the termination is detected again when needed. */
    private static final int MAX_TERMINATED_NODES = 10_000;

    private final Map<Long, Member> membersByUid = new ConcurrentHashMap<>();
    private final Set<Long> terminatedUids = new LinkedHashSet<>();
    /** The ids of the lock entities on this node that have waiters. */
    private final Set<String> subscribedLockIds = ConcurrentHashMap.newKeySet();

    private volatile @Nullable ActorRef actor;

    /**
     * Starts tracking the membership of a node's cluster. This replaces the state of any earlier start attempt that was
     * abandoned before it joined.
     */
    void startTracking(ActorSystem<?> system, Sharding sharding) {
        membersByUid.clear();
        Props props = Props.create(
                LockMembershipActor.class, () -> new LockMembershipActor(this, NodeLease.of(system), sharding));
        actor = ((ExtendedActorSystem) system.classicSystem()).systemActorOf(props, "muster-lock-members");
    }

    boolean isMember(long nodeUid) {
        return membersByUid.containsKey(nodeUid);
    }

    /**
     * Returns whether it is certain that a node can never act again. For an unknown node, this returns false and starts
     * a check in the background.
     */
    synchronized boolean isKnownTerminated(long nodeUid) {
        boolean isKnownTerminated = terminatedUids.contains(nodeUid);
        ActorRef trackingActor = actor;
        if (!isKnownTerminated && !isMember(nodeUid) && trackingActor != null) {
            trackingActor.tell(new LockMembershipActor.CheckTermination(nodeUid), ActorRef.noSender());
        }
        return isKnownTerminated;
    }

    /** Returns the leader candidates, oldest first. Members that host nothing belong to no release, and cannot lead. */
    List<LeaderCandidate> leaderCandidates() {
        return membersByUid.values().stream()
                .filter(member -> !ReleaseRoles.hostsNothing(member.getRoles()))
                .sorted(Member.ageOrdering())
                .map(member -> new LeaderCandidate(
                        uidOf(member), ReleaseRoles.protocolHash(member.getRoles()) + " " + member.appVersion()))
                .toList();
    }

    /** Returns a node's address, or a placeholder if it is not a member, for use in messages. */
    String describeNode(long nodeUid) {
        Member member = membersByUid.get(nodeUid);
        return member == null
                ? "a node that is not a member"
                : MembershipView.toNodeId(member.uniqueAddress()).address();
    }

    /** Subscribes a lock entity to be notified once, when the next node terminates. */
    void subscribeToTerminations(String lockId) {
        subscribedLockIds.add(lockId);
    }

    void unsubscribeFromTerminations(String lockId) {
        subscribedLockIds.remove(lockId);
    }

    void putMember(Member member) {
        membersByUid.put(uidOf(member), member);
    }

    void removeMember(long nodeUid) {
        membersByUid.remove(nodeUid);
    }

    /**
     * Records that a node has terminated. Returns the ids of the lock entities to notify, and removes their
     * subscriptions.
     */
    synchronized List<String> markTerminated(long nodeUid) {
        terminatedUids.add(nodeUid);
        if (terminatedUids.size() > MAX_TERMINATED_NODES) {
            terminatedUids.remove(terminatedUids.iterator().next());
        }
        List<String> lockIds = List.copyOf(subscribedLockIds);
        lockIds.forEach(subscribedLockIds::remove);
        return lockIds;
    }

    static long uidOf(Member member) {
        return member.uniqueAddress().longUid();
    }
}
