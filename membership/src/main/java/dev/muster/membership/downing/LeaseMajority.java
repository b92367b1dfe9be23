package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.SortedSet;

/**
 * The side that acquires a lease kept outside of the cluster goes on; the minority tries later. As the minority may
 * win, no quorum of members says who may act, and only the margin before a removal keeps the sides apart.
 *
 * @param role only members with it are counted; all if it is empty
 * @param minorityDelay how long the smaller side lets the other one try first; not negative
 * @param releaseAfter how long the lease is kept once the others are removed: longer than they may take to notice; not negative
 */
public record LeaseMajority(String role, Duration minorityDelay, Duration releaseAfter) implements Strategy {
    /** Checks the times. */
    public LeaseMajority {
        if (minorityDelay.isNegative()) {
            throw new IllegalArgumentException("minorityDelay must not be negative, was " + minorityDelay);
        }
        if (releaseAfter.isNegative()) {
            throw new IllegalArgumentException("releaseAfter must not be negative, was " + releaseAfter);
        }
    }

    /** Goes on provided that the lease is acquired. */
    @Override
    public Verdict decide(Split split) {
        return Verdict.DOWN_UNREACHABLE;
    }

    /** How long the side that sees {@code split} lets the other one try first. */
    public Duration acquireDelay(Split split) {
        boolean isMinority = new KeepMajority(role).decide(split) == Verdict.DOWN_REACHABLE;
        return isMinority ? minorityDelay : Duration.ZERO;
    }

    @Override
    public boolean holds(Census census, SortedSet<NodeId> side) {
        return true;
    }

    @Override
    public String name() {
        return "lease-majority";
    }
}
