package dev.muster.membership.downing;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.address.HostName;
import java.util.SortedSet;

/**
 * The strategy that keeps the side with the member at a given address, the referee, provided that this side is large
 * enough. It suits clusters that depend on one node: if the referee is lost, the whole cluster shuts down.
 *
 * @param referee the address of the referee
 * @param minMembers the minimum size of the surviving side, including the referee; at least 1
 */
public record KeepReferee(ContactPoint referee, int minMembers) implements Strategy {
    public KeepReferee {
        if (minMembers < 1) {
            throw new IllegalArgumentException("least must be at least 1, was " + minMembers);
        }
    }

    @Override
    public Verdict decide(Split split) {
        SortedSet<NodeId> members = split.census().settled();
        SortedSet<NodeId> thisSide = Split.without(members, split.unreachable());
        if (!hasReferee(members)) {
            return Verdict.DOWN_ALL;
        }
        if (!hasReferee(thisSide)) {
            return Verdict.DOWN_REACHABLE;
        }
        return holds(split.census(), split.reachable()) ? Verdict.DOWN_UNREACHABLE : Verdict.DOWN_ALL;
    }

    @Override
    public boolean holds(Census census, SortedSet<NodeId> side) {
        SortedSet<NodeId> thisSide = Split.among(census.certain(), side);
        return census.isWhole(side) || (hasReferee(thisSide) && thisSide.size() >= minMembers);
    }

    private boolean hasReferee(SortedSet<NodeId> nodes) {
        return nodes.stream()
                .map(node -> HostName.canonicalize(node.contactPoint()))
                .anyMatch(HostName.canonicalize(referee)::equals);
    }

    @Override
    public String name() {
        return "keep-referee";
    }
}
