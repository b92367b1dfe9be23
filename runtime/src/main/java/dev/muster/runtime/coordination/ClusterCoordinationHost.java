package dev.muster.runtime.coordination;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.NodeLease;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;

/** Runs locks and cells on a cluster member. {@link LockMembershipActor} keeps its members up to date. Thread safe. */
final class ClusterCoordinationHost implements CoordinationHost {
    private final ActorSystem<?> system;
    private final Sharding sharding;
    private final NodeLease lease;
    private final CompletionStage<Void> whenAdmitted;
    private final long selfUid;
    private final Map<Long, Member> membersByUid;
    private final ActorRef tracker;

    ClusterCoordinationHost(ActorSystem<?> system, Sharding sharding, LockMembership membership) {
        NodeLease nodeLease = NodeLease.of(system);
        Map<Long, Member> members = new ConcurrentHashMap<>();
        this.system = system;
        this.sharding = sharding;
        this.lease = nodeLease;
        this.whenAdmitted = nodeLease.granted();
        this.selfUid = Cluster.get(system).selfUniqueAddress().longUid();
        this.membersByUid = members;
        Props props =
                Props.create(LockMembershipActor.class, () -> new LockMembershipActor(members, membership, nodeLease));
        this.tracker = ((ExtendedActorSystem) system.classicSystem()).systemActorOf(props, "muster-lock-members");
    }

    @Override
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return sharding.entity(type, id);
    }

    @Override
    public Platform platform() {
        return Platform.of(system);
    }

    @Override
    public Executor executorAfter(Duration delay) {
        return delay.isZero()
                ? system.executionContext()
                : NodeThreads.of(system).delayed(delay, system.executionContext());
    }

    @Override
    public Thread newThread(String name, Runnable work) {
        return NodeThreads.of(system).newThread(name, work);
    }

    @Override
    public long selfUid() {
        return selfUid;
    }

    @Override
    public boolean mayHoldLocks() {
        return lease.isExclusive();
    }

    @Override
    public CompletionStage<Void> whenAdmitted() {
        return whenAdmitted;
    }

    @Override
    public boolean isTerminated() {
        return system.whenTerminated().isCompleted();
    }

    @Override
    public boolean isMember(long nodeUid) {
        return membersByUid.containsKey(nodeUid);
    }

    @Override
    public Optional<String> findAddress(long nodeUid) {
        return Optional.ofNullable(membersByUid.get(nodeUid))
                .map(member -> MembershipView.toNodeId(member.uniqueAddress()).address());
    }

    /** Members that host nothing belong to no release, and cannot lead. */
    @Override
    public List<LeaderCandidate> leaderCandidates() {
        return membersByUid.values().stream()
                .filter(member -> !ReleaseRoles.hostsNothing(member.getRoles()))
                .sorted(Member.ageOrdering())
                .map(member -> new LeaderCandidate(
                        member.uniqueAddress().longUid(),
                        ReleaseRoles.protocolHash(member.getRoles()) + " " + member.appVersion()))
                .toList();
    }

    @Override
    public void checkTermination(long nodeUid) {
        tracker.tell(new LockMembershipActor.CheckTermination(nodeUid), ActorRef.noSender());
    }
}
