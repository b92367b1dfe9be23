package dev.muster.runtime.coordination;

import dev.muster.membership.NodeLease;
import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.release.ReleaseRoles;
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

/** What the locks on this node know of the nodes that claim them, each by the uid of its run. {@link LockMembershipActor} keeps it up to date. Thread safe. */
final class LockMembership {
    /** An end that is forgotten is found out again. */
    private static final int MAX_TERMINATED_NODES = 10_000;

    private final Map<Long, Member> membersByUid = new ConcurrentHashMap<>();
    private final Set<Long> terminatedUids = new LinkedHashSet<>();
    /** The ids of the locks on this node that somebody waits for. */
    private final Set<String> subscribedLockIds = ConcurrentHashMap.newKeySet();

    private volatile @Nullable ActorRef actor;

    /** Follows the cluster of a node, in place of any that was given up before it had joined. */
    void startTracking(ActorSystem<?> system, Sharding sharding) {
        membersByUid.clear();
        Props props = Props.create(
                LockMembershipActor.class, () -> new LockMembershipActor(this, NodeLease.of(system), sharding));
        actor = ((ExtendedActorSystem) system.classicSystem()).systemActorOf(props, "muster-lock-members");
    }

    boolean isMember(long nodeUid) {
        return membersByUid.containsKey(nodeUid);
    }

    /** Whether it is certain that a node can never act again. Of one that is unknown here, this begins to find it out. */
    synchronized boolean isKnownTerminated(long nodeUid) {
        boolean isKnownTerminated = terminatedUids.contains(nodeUid);
        ActorRef trackingActor = actor;
        if (!isKnownTerminated && !isMember(nodeUid) && trackingActor != null) {
            trackingActor.tell(new LockMembershipActor.CheckTermination(nodeUid), ActorRef.noSender());
        }
        return isKnownTerminated;
    }

    /** The members, the oldest first. */
    List<LeaderCandidate> leaderCandidates() {
        return membersByUid.values().stream()
                .sorted(Member.ageOrdering())
                .map(member -> new LeaderCandidate(
                        uidOf(member), ReleaseRoles.protocolHash(member.getRoles()) + " " + member.appVersion()))
                .toList();
    }

    /** A node as an error message names it. */
    String describeNode(long nodeUid) {
        Member member = membersByUid.get(nodeUid);
        return member == null
                ? "a node that is not a member"
                : MembershipView.toNodeId(member.uniqueAddress()).address();
    }

    /** Has a lock woken when a node ends. */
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

    /** Notes that a node has ended, and returns the ids of the locks to wake. */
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
