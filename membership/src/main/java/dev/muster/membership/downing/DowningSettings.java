package dev.muster.membership.downing;

import java.time.Duration;

/**
 * The strategy and timing of downing, which must be the same on every node.
 *
 * @param strategy determines which side of a partition survives. The default is {@link KeepMajority}
 * @param stableAfter how long the same members must be unreachable before they are downed. It must not be negative and
 *     should exceed the time that gossip takes to reach all members. The default is 1 s (local), 2 s (lan) or 5 s (wan)
 * @param lease how long a node may act after it sends a renewal that a quorum grants. This bounds the pause that a node
 *     can tolerate, and is the minimum time until an unresponsive node is replaced. The range is 100 ms to 10 min, and
 *     a node renews six times per period. The default is 3 s (local, lan) or 10 s (wan)
 * @param guard the extra wait before a member is replaced, which allows for clock drift and late events. The range is
 *     1% to 100% of {@code lease}. The default is 300 ms (local), 500 ms (lan) or 1 s (wan)
 * @param giveUpAfter how long a node on the losing side waits for the partition to heal before it downs itself. Waiting
 *     is safe because the node has no lease. The value is zero if the node hosts actors that do not check the lease,
 *     since it must then stop at once. The default is 5 s (local), 20 s (lan) or 60 s (wan)
 * @param isLeaseEnforced whether a node stops acting when its lease expires. If not, only a removal margin separates
 *     the two sides of a partition
 */
public record DowningSettings(
        Strategy strategy,
        Duration stableAfter,
        Duration lease,
        Duration guard,
        Duration giveUpAfter,
        boolean isLeaseEnforced) {
    /**
     * Broken links must be stable for this many times {@code stable-after}. Pekko's gossip can still report a member as
     * unreachable for a while after SWIM has seen it recover, which looks like a broken link.
     */
    public static final int BROKEN_LINK_STABILITY_FACTOR = 3;

    private static final Duration MIN_LEASE = Duration.ofMillis(100);
    private static final Duration MAX_LEASE = Duration.ofMinutes(10);
    private static final int MAX_LEASE_TO_GUARD_RATIO = 100;
    public static final int RENEWALS_PER_LEASE = 6;
    /** Long enough to break a tie, during which the winning half has no lease either. */
    private static final int LEASES_UNTIL_UNLEASED_ACTORS_STOP = 5;

    /** Creates settings for nodes that check their lease. */
    public DowningSettings(
            Strategy strategy, Duration stableAfter, Duration lease, Duration guard, Duration giveUpAfter) {
        this(strategy, stableAfter, lease, guard, giveUpAfter, !(strategy instanceof LeaseMajority));
    }

    /** Validates the ranges, including that the guard is large enough to cover some clock drift. */
    public DowningSettings {
        requireNotNegative("stableAfter", stableAfter);
        requireNotNegative("giveUpAfter", giveUpAfter);
        if (lease.compareTo(MIN_LEASE) < 0 || lease.compareTo(MAX_LEASE) > 0) {
            throw new IllegalArgumentException(
                    "lease must be between 100 ms and 10 min, was " + lease.toMillis() + " ms");
        }
        if (guard.compareTo(lease.dividedBy(MAX_LEASE_TO_GUARD_RATIO)) < 0 || guard.compareTo(lease) > 0) {
            throw new IllegalArgumentException("guard must be between a hundredth of lease and all of it, was "
                    + guard.toMillis() + " ms with a lease of " + lease.toMillis() + " ms");
        }
    }

    /**
     * Returns whether quorums are also counted against the cluster record in the store. This applies only to
     * {@code keep-majority} without a role, where every member is a voter.
     */
    public boolean usesClusterRecord() {
        return strategy instanceof KeepMajority majority && majority.role().isEmpty();
    }

    /** Returns the defaults of the {@code lan} profile. */
    public static DowningSettings lan() {
        return new DowningSettings(
                new KeepMajority(""),
                Duration.ofSeconds(2),
                Duration.ofSeconds(3),
                Duration.ofMillis(500),
                Duration.ofSeconds(20));
    }

    /** Returns how long a node may run without a lease if some of its actors do not check the lease. */
    public Duration unleasedActorTimeout() {
        return lease.multipliedBy(LEASES_UNTIL_UNLEASED_ACTORS_STOP).plus(extraDecisionTime());
    }

    /** Returns how much longer a decision can take because {@code stableAfter} exceeds the lease. */
    public Duration extraDecisionTime() {
        return stableAfter.compareTo(lease) > 0
                ? stableAfter.minus(lease).multipliedBy(BROKEN_LINK_STABILITY_FACTOR)
                : Duration.ZERO;
    }

    public Duration renewInterval() {
        return lease.dividedBy(RENEWALS_PER_LEASE);
    }

    private static void requireNotNegative(String name, Duration value) {
        if (value.isNegative()) {
            throw new IllegalArgumentException(name + " must not be negative, was " + value.toMillis() + " ms");
        }
    }
}
