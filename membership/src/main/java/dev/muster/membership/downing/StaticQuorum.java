package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.SortedSet;

/**
 * The side with at least so many members goes on. With more than {@code 2 * size - 1} members there could be two of them, so then
 * none does.
 *
 * @param size how many; at least 1
 * @param role only members with it are counted; all if it is empty
 */
public record StaticQuorum(int size, String role) implements Strategy {
    /** Checks the size. */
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
