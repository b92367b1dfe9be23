package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.SortedSet;

/**
 * The larger side goes on; of two equal ones, the one with the lowest address, or the first that has the store strike
 * out the other. As in Pekko, members that may have changed their phase on the other side count against this one;
 * unlike there, ties go by all who are counted, and who is down counts until it is removed (ADR 10).
 *
 * @param role only members with it are counted; all if it is empty
 * @param tieBreaker which of two equal sides goes on
 */
public record KeepMajority(String role, TieBreaker tieBreaker) implements Strategy {
    /** Which of two equal sides goes on. */
    public enum TieBreaker {
        /** That with the lowest address. */
        LOWEST_ADDRESS,
        /** Either, once the store has struck out the other. */
        STORE
    }

    /** The side with the lowest address wins a tie. */
    public KeepMajority(String role) {
        this(role, TieBreaker.LOWEST_ADDRESS);
    }

    @Override
    public Verdict decide(Split split) {
        SortedSet<NodeId> members = split.census().withRole(role).settled();
        if (members.isEmpty()) {
            return Verdict.DOWN_ALL;
        }
        SortedSet<NodeId> thisSide = Split.without(members, split.unreachable());
        SortedSet<NodeId> otherSide = Split.among(members, split.unreachable());
        if (tieBreaker == TieBreaker.STORE) {
            return thisSide.size() < otherSide.size() ? Verdict.DOWN_REACHABLE : Verdict.DOWN_UNREACHABLE;
        }
        if (!outvotes(thisSide, otherSide)) {
            return Verdict.DOWN_REACHABLE;
        }
        return holds(split.census(), split.reachable()) ? Verdict.DOWN_UNREACHABLE : Verdict.DOWN_ALL;
    }

    @Override
    public boolean holds(Census census, SortedSet<NodeId> side) {
        Census counted = census.withRole(role);
        SortedSet<NodeId> thisSide = Split.among(counted.certain(), side);
        return outvotes(thisSide, Split.without(counted.possible(), side))
                || census.founder()
                        .filter(founder -> thisSide.contains(founder))
                        .isPresent()
                || census.isWhole(side);
    }

    private static boolean outvotes(SortedSet<NodeId> thisSide, SortedSet<NodeId> otherSide) {
        if (thisSide.size() != otherSide.size()) {
            return thisSide.size() > otherSide.size();
        }
        return !thisSide.isEmpty() && thisSide.first().compareTo(otherSide.first()) < 0;
    }

    @Override
    public String name() {
        return "keep-majority";
    }
}
