package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.SortedSet;

/**
 * The strategy that keeps the side that acquires an external lease, with a head start for the majority. Because the
 * minority can win, no quorum of members controls which nodes may act, and only the removal margin keeps the two sides
 * from acting at the same time.
 *
 * @param role the role that a member needs in order to be counted, or the empty string to count all members
 * @param minorityDelay how long the smaller side waits before it tries to acquire the lease; not negative
 * @param releaseAfter how long to keep the lease after the other side has been removed; not negative, and longer than
 *     the other side can take to notice the partition
 */
public record LeaseMajority(String role, Duration minorityDelay, Duration releaseAfter) implements Strategy {
    public LeaseMajority {
        if (minorityDelay.isNegative()) {
            throw new IllegalArgumentException("minorityDelay must not be negative, was " + minorityDelay);
        }
        if (releaseAfter.isNegative()) {
            throw new IllegalArgumentException("releaseAfter must not be negative, was " + releaseAfter);
        }
    }

    /** Always keeps this side. The verdict takes effect only if the external lease is then acquired. */
    @Override
    public Verdict decide(Split split) {
        return Verdict.DOWN_UNREACHABLE;
    }

    /** Returns how long the side that observes {@code split} waits before it tries to acquire the external lease. */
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
