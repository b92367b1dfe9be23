package dev.muster.testkit;

import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.marker.Internal;
import java.io.Serializable;
import java.util.Collection;
import java.util.List;

/**
 * One node's view of the cluster membership.
 *
 * @param members the members, ordered by address and then by uid
 */
public record View(List<Seen> members) implements Serializable {
    /** Creates a view with an immutable copy of {@code members}. */
    public View {
        members = List.copyOf(members);
    }

    /** Whether the failure detector considers a member reachable. */
    public enum Reach {
        /** The member is reachable. */
        REACHABLE,
        /** The member is unreachable. */
        UNREACHABLE
    }

    /**
     * One member in a view.
     *
     * @param address the member's address, as {@code host:port}
     * @param run the member's node id: its address plus the uid that distinguishes restarts at that address
     * @param status the member's lifecycle status
     * @param reach whether the failure detector considers the member reachable
     */
    public record Seen(String address, String run, Member.Status status, Reach reach) implements Serializable {
        /** Returns a line such as {@code 127.0.0.1:25001 UP} or {@code 127.0.0.1:25001 UP unreachable}. */
        @Override
        public String toString() {
            return address + " " + status + (reach == Reach.REACHABLE ? "" : " unreachable");
        }
    }

    /** Returns the present view of the node that has this membership. */
    @Internal
    public static View of(Membership membership) {
        return new View(membership.members().stream().map(View::toSeen).toList());
    }

    private static Seen toSeen(Member member) {
        Reach reach = member.isReachable() ? Reach.REACHABLE : Reach.UNREACHABLE;
        return new Seen(member.node().address(), member.node().toString(), member.status(), reach);
    }

    /** Returns one line per member, in the format of {@link Seen#toString}. */
    public List<String> lines() {
        return members.stream().map(Seen::toString).toList();
    }

    /** Returns whether this view contains exactly the given nodes, all up and reachable. */
    public boolean isExactly(Collection<ClusterNode> upAndReachable) {
        return lines().stream().sorted().toList().equals(expectedLines(upAndReachable));
    }

    /** Returns the sorted {@link #lines} of a view that contains exactly {@code nodes}, all up and reachable. */
    static List<String> expectedLines(Collection<ClusterNode> nodes) {
        return nodes.stream().map(node -> node.address() + " UP").sorted().toList();
    }

    /** Returns whether the view of every observer {@linkplain #isExactly is exactly} the given members. */
    static boolean allSeeExactly(Collection<ClusterNode> observers, Collection<ClusterNode> members) {
        return observers.stream()
                .allMatch(node ->
                        node.view().filter(view -> view.isExactly(members)).isPresent());
    }

    @Override
    public String toString() {
        return lines().toString();
    }
}
