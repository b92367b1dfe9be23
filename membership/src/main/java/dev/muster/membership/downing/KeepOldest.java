package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;

/**
 * The strategy that keeps the side with the oldest member. It suits clusters whose singletons must not move.
 *
 * @param ifAlone what happens to the oldest member when it is cut off from all others
 * @param role the role that a member needs in order to be counted, or the empty string to count all members
 */
public record KeepOldest(IfAlone ifAlone, String role) implements Strategy {
    /**
     * What happens to the oldest member when it is cut off from all others. The constant names appear in logged
     * decisions, so they must not change.
     */
    public enum IfAlone {
        /** The oldest member is downed if there are at least two other members, so the cluster survives its crash. */
        DOWN,
        /** The oldest member survives, so its crash shuts down the cluster. */
        KEEP
    }

    @Override
    public Verdict decide(Split split) {
        Census counted = split.census().withRole(role);
        SortedSet<NodeId> members = counted.settled();
        if (members.isEmpty()) {
            return Verdict.DOWN_ALL;
        }
        SortedSet<NodeId> thisSide = Split.without(members, split.unreachable());
        boolean hasOldest = thisSide.contains(sortByAge(counted, members).get(0).node());
        if (!survives(hasOldest, thisSide.size(), members.size() - thisSide.size())) {
            return Verdict.DOWN_REACHABLE;
        }
        return holds(split.census(), split.reachable()) ? Verdict.DOWN_UNREACHABLE : Verdict.DOWN_ALL;
    }

    @Override
    public boolean holds(Census census, SortedSet<NodeId> side) {
        Census counted = census.withRole(role);
        int thisSide = Split.among(counted.certain(), side).size();
        int otherSide = Split.without(counted.possible(), side).size();
        return census.isWhole(side) || survives(hasOldest(counted, side), thisSide, otherSide);
    }

    /**
     * With {@link IfAlone#DOWN}, a side survives if it meets two of three conditions: it contains the oldest member, it
     * has at least two members, and at most one member is on the other side.
     */
    private boolean survives(boolean hasOldest, int thisSide, int otherSide) {
        boolean isAlone = thisSide < 2;
        boolean isAtMostOneMissing = otherSide < 2;
        return switch (ifAlone) {
            case KEEP -> hasOldest;
            case DOWN -> hasOldest ? !isAlone || isAtMostOneMissing : !isAlone && isAtMostOneMissing;
        };
    }

    /**
     * Returns whether {@code side} contains every member that some node could regard as the oldest. If the oldest
     * member is leaving, down or not a voter yet, another node may regard the next one as the oldest.
     */
    private static boolean hasOldest(Census counted, SortedSet<NodeId> side) {
        for (Voter voter : sortByAge(counted, counted.established())) {
            if (!side.contains(voter.node())) {
                return false;
            }
            if (voter.phase() == Phase.UP && Standing.of(voter) == Standing.VOTER) {
                return true;
            }
        }
        return false;
    }

    private static List<Voter> sortByAge(Census census, SortedSet<NodeId> nodes) {
        return census.voters().stream()
                .filter(voter -> nodes.contains(voter.node()))
                .sorted(Comparator.comparingInt(Voter::age).thenComparing(Voter::node))
                .toList();
    }

    @Override
    public String name() {
        return "keep-oldest";
    }
}
