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
 * The members as last seen: written by the actor of the module alone, read by anyone. Holds one immutable list in a
 * volatile field.
 */
public final class MembershipView {
    /** How roles begin that parts of Muster have for each other. They are nobody's business else: neither {@link Member} nor decisions name them. */
    public static final String INTERNAL_ROLE_PREFIX = "muster:";

    private final Member joiningSelf;
    private volatile List<Member> members = List.of();

    private MembershipView(Member joiningSelf) {
        this.joiningSelf = joiningSelf;
    }

    /** An empty view of the cluster that {@code system} belongs to. */
    public static MembershipView of(ActorSystem<?> system) {
        Cluster cluster = Cluster.get(system);
        SortedSet<String> roles = applicationRoles(cluster.getSelfRoles());
        return new MembershipView(
                new Member(toNodeId(cluster.selfUniqueAddress()), Member.Status.JOINING, roles, true));
    }

    /** This node as a member, or as one that is about to join. */
    public Member self() {
        return find(joiningSelf.node()).orElse(joiningSelf);
    }

    /** All members, sorted by node. */
    public List<Member> members() {
        return members;
    }

    /** Replaces what is known of one node. */
    public void put(Member changed) {
        List<Member> updated = copyWithout(changed.node());
        updated.add(changed);
        updated.sort((left, right) -> left.node().compareTo(right.node()));
        members = List.copyOf(updated);
    }

    /** Forgets one node. */
    public void remove(NodeId node) {
        members = List.copyOf(copyWithout(node));
    }

    /** What is known of {@code node}. */
    public Optional<Member> find(NodeId node) {
        return members.stream().filter(member -> member.node().equals(node)).findFirst();
    }

    /** Whether {@code node} is reachable as last seen; unknown nodes are. */
    public boolean isReachable(NodeId node) {
        return find(node).map(Member::isReachable).orElse(true);
    }

    private List<Member> copyWithout(NodeId node) {
        List<Member> kept = new ArrayList<>(members);
        kept.removeIf(member -> member.node().equals(node));
        return kept;
    }

    /** Pekko's member as ours. */
    public static Member toMember(org.apache.pekko.cluster.Member member, boolean isReachable) {
        SortedSet<String> roles = applicationRoles(member.getRoles());
        return new Member(toNodeId(member.uniqueAddress()), toStatus(member.status()), roles, isReachable);
    }

    /** What a member was started for: {@code roles} without those that parts of Muster have for each other. */
    public static SortedSet<String> applicationRoles(Collection<String> roles) {
        return roles.stream()
                .filter(role -> !role.startsWith(INTERNAL_ROLE_PREFIX))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Pekko's unique address as our node. */
    public static NodeId toNodeId(UniqueAddress address) {
        return new NodeId(
                address.address().getHost().orElseThrow(),
                address.address().getPort().orElseThrow(),
                address.longUid());
    }

    /** The same of Artery's. */
    public static NodeId toNodeId(org.apache.pekko.remote.UniqueAddress address) {
        return toNodeId(new UniqueAddress(address.address(), address.uid()));
    }

    /** Whether a member of that status is up: it stays so while the whole cluster prepares for its shutdown. */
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
