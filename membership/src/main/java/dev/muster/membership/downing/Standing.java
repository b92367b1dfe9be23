package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MembershipView;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * How a member counts in quorums while it starts. A standing only ever advances, in the order of the constants. A
 * {@link Voter} carries it as an internal role, so it is part of every logged decision.
 */
public enum Standing {
    /** The member counts neither for its own side nor against another, and has no lease. */
    STARTING,
    /** The member may already be a voter in another node's view, so it counts against other sides only. */
    STARTED,
    /** The member counts according to its {@link Phase}. */
    VOTER;

    /** The cluster role of a node that reports the end of its start. Any other member is a voter from the outset. */
    public static final String STARTING_ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "starting";

    private static final String STARTED_ROLE = MembershipView.INTERNAL_ROLE_PREFIX + "started";

    public static Standing of(Voter member) {
        if (member.roles().contains(STARTING_ROLE)) {
            return STARTING;
        }
        return member.roles().contains(STARTED_ROLE) ? STARTED : VOTER;
    }

    /** Returns whether {@code node} has been up and has the standing of a voter. */
    public static boolean isVoter(Census census, NodeId node) {
        return census.hasBeenUp(node) && VOTER.includes(census, node);
    }

    /** Returns whether the same members are established voters in both views. */
    public static boolean haveSameVoters(Census left, Census right) {
        return VOTER.among(left, left.established()).equals(VOTER.among(right, right.established()));
    }

    /** Returns whether {@code node} is a member with this standing. */
    public boolean includes(Census census, NodeId node) {
        return census.find(node).filter(member -> of(member) == this).isPresent();
    }

    /** Returns a new set of those {@code nodes} that have this standing. */
    public SortedSet<NodeId> among(Census census, SortedSet<NodeId> nodes) {
        SortedSet<NodeId> matching = new TreeSet<>(nodes);
        matching.removeIf(node -> !includes(census, node));
        return matching;
    }

    /** Returns a copy of {@code member} with this standing. */
    public Voter applyTo(Voter member) {
        SortedSet<String> roles = new TreeSet<>(member.roles());
        roles.removeAll(List.of(STARTING_ROLE, STARTED_ROLE));
        if (this != VOTER) {
            roles.add(this == STARTING ? STARTING_ROLE : STARTED_ROLE);
        }
        return new Voter(member.node(), member.phase(), member.age(), roles);
    }
}
