package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;

/**
 * The side with the oldest member goes on. For those whose singletons must not move.
 *
 * @param ifAlone what becomes of an oldest member that is cut off from all others
 * @param role only members with it are counted; all if it is empty
 */
public record KeepOldest(IfAlone ifAlone, String role) implements Strategy {
    /** What becomes of an oldest member that is alone. */
    public enum IfAlone {
        /** It is downed when there are at least two others, so that its crash does not end the cluster. */
        DOWN,
        /** It goes on, and its crash ends the cluster. */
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

    /** With {@link IfAlone#DOWN}, two of three will do: to have the oldest, to be two, and to miss no more than one. */
    private boolean survives(boolean hasOldest, int thisSide, int otherSide) {
        boolean isAlone = thisSide < 2;
        boolean isAtMostOneMissing = otherSide < 2;
        return switch (ifAlone) {
            case KEEP -> hasOldest;
            case DOWN -> hasOldest ? !isAlone || isAtMostOneMissing : !isAlone && isAtMostOneMissing;
        };
    }

    /** Whether {@code side} has the oldest, whoever that is for others: if it leaves or is down, the next one may be, too. */
    private static boolean hasOldest(Census counted, SortedSet<NodeId> side) {
        for (Voter voter : sortByAge(counted, counted.established())) {
            if (!side.contains(voter.node())) {
                return false;
            }
            if (voter.phase() == Phase.UP) {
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
