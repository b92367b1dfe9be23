package dev.muster.membership.swim;

import dev.muster.membership.Member;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;

/**
 * The latest list of cluster members, and conversions from Pekko's membership types. Only the membership actor writes
 * the list. Any thread may read it, because it is an immutable list in a volatile field.
 */
public final class MembershipView {
    /**
     * The prefix of roles that Muster uses internally. Such roles are hidden from {@link Member} and from downing
     * decisions.
     */
    public static final String INTERNAL_ROLE_PREFIX = "muster:";

    private final Member joiningSelf;
    private volatile List<Member> members = List.of();

    private MembershipView(Member joiningSelf) {
        this.joiningSelf = joiningSelf;
    }

    /** Creates an empty view for the cluster that {@code system} belongs to. */
    public static MembershipView of(ActorSystem<?> system) {
        Cluster cluster = Cluster.get(system);
        SortedSet<String> roles = applicationRoles(cluster.getSelfRoles());
        return new MembershipView(
                new Member(toNodeId(cluster.selfUniqueAddress()), Member.Status.JOINING, roles, true));
    }

    /** Returns the local member, with the status JOINING if it is not in the list. */
    public Member self() {
        return find(joiningSelf.node()).orElse(joiningSelf);
    }

    /** Returns all members, sorted by node id. */
    public List<Member> members() {
        return members;
    }

    /** Adds a member, or replaces the one with the same node id. */
    public void put(Member changed) {
        List<Member> updated = copyWithout(changed.node());
        updated.add(changed);
        updated.sort((left, right) -> left.node().compareTo(right.node()));
        members = List.copyOf(updated);
    }

    public void remove(NodeId node) {
        members = List.copyOf(copyWithout(node));
    }

    public Optional<Member> find(NodeId node) {
        return members.stream().filter(member -> member.node().equals(node)).findFirst();
    }

    /** Returns whether {@code node} was last reported as reachable. Unknown nodes count as reachable. */
    public boolean isReachable(NodeId node) {
        return find(node).map(Member::isReachable).orElse(true);
    }

    private List<Member> copyWithout(NodeId node) {
        List<Member> kept = new ArrayList<>(members);
        kept.removeIf(member -> member.node().equals(node));
        return kept;
    }

    /** Converts a Pekko member, omitting internal roles. */
    public static Member toMember(org.apache.pekko.cluster.Member member, boolean isReachable) {
        SortedSet<String> roles = applicationRoles(member.getRoles());
        return new Member(toNodeId(member.uniqueAddress()), toStatus(member.status()), roles, isReachable);
    }

    /** Returns {@code roles} without those that start with {@link #INTERNAL_ROLE_PREFIX}. */
    public static SortedSet<String> applicationRoles(Collection<String> roles) {
        return roles.stream()
                .filter(role -> !role.startsWith(INTERNAL_ROLE_PREFIX))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Converts Pekko Cluster's unique address to a node id. */
    public static NodeId toNodeId(UniqueAddress address) {
        return new NodeId(
                address.address().getHost().orElseThrow(),
                address.address().getPort().orElseThrow(),
                address.longUid());
    }

    /** Converts Artery's unique address to a node id. */
    public static NodeId toNodeId(org.apache.pekko.remote.UniqueAddress address) {
        return toNodeId(new UniqueAddress(address.address(), address.uid()));
    }

    /**
     * Returns whether the status counts as up. This includes the statuses of a member that is preparing for a full
     * cluster shutdown.
     */
    public static boolean isUp(MemberStatus status) {
        return status.equals(MemberStatus.up())
                || status.equals(MemberStatus.shuttingDown())
                || status.equals(MemberStatus.shutDown());
    }

    private static Member.Status toStatus(MemberStatus status) {
        if (isUp(status)) {
            return Member.Status.UP;
        }
        if (status.equals(MemberStatus.leaving()) || status.equals(MemberStatus.exiting())) {
            return Member.Status.LEAVING;
        }
        if (status.equals(MemberStatus.down()) || status.equals(MemberStatus.removed())) {
            return Member.Status.DOWN;
        }
        return Member.Status.JOINING;
    }
}
