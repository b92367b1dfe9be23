package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.SortedSet;

/**
 * The strategy that keeps the larger side. Of two equal sides, it keeps either the one with the lowest address or the
 * first one to evict the other from the cluster record in the store.
 *
 * <p>As in Pekko, members whose status may have changed on the other side count against this side. Unlike in Pekko, the
 * lowest address is chosen among all counted members, and a downed member counts until it is removed (ADR 10).
 *
 * @param role the role that a member needs in order to be counted, or the empty string to count all members
 * @param tieBreaker how to choose between two equal sides
 */
public record KeepMajority(String role, TieBreaker tieBreaker) implements Strategy {
    /**
     * How to choose between two equal sides. The constant names appear in logged decisions, so they must not change.
     */
    public enum TieBreaker {
        /** The side that contains the lowest address survives. */
        LOWEST_ADDRESS,
        /** The first side to evict the other from the cluster record survives. */
        STORE
    }

    /** Creates the strategy with the lowest address as the tie breaker. */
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
