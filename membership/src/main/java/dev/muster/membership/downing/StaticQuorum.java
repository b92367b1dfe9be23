package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.SortedSet;

/**
 * The strategy that keeps the side with at least {@code size} members. In a cluster of more than {@code 2 * size - 1}
 * members, two sides could reach that size, so neither survives.
 *
 * @param size the number of members that a side needs; at least 1
 * @param role the role that a member needs in order to be counted, or the empty string to count all members
 */
public record StaticQuorum(int size, String role) implements Strategy {
    public StaticQuorum {
        if (size < 1) {
            throw new IllegalArgumentException("size must be at least 1, was " + size);
        }
    }

    @Override
    public Verdict decide(Split split) {
        SortedSet<NodeId> members = split.census().withRole(role).settled();
        if (allowsTwoQuorums(members)) {
            return Verdict.DOWN_ALL;
        }
        if (Split.without(members, split.unreachable()).size() < size) {
            return Verdict.DOWN_REACHABLE;
        }
        return holds(split.census(), split.reachable()) ? Verdict.DOWN_UNREACHABLE : Verdict.DOWN_ALL;
    }

    @Override
    public boolean holds(Census census, SortedSet<NodeId> side) {
        Census counted = census.withRole(role);
        boolean isQuorum = !allowsTwoQuorums(counted.established())
                && Split.among(counted.certain(), side).size() >= size;
        return isQuorum || census.isWhole(side);
    }

    private boolean allowsTwoQuorums(SortedSet<NodeId> members) {
        return members.size() > 2 * size - 1;
    }

    @Override
    public String name() {
        return "static-quorum";
    }
}
