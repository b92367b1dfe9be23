package dev.muster.membership.lease;

import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.Strategy;
import java.time.Duration;

/**
 * How carefully members are downed. The same on every node.
 *
 * @param strategy which side of a split goes on. Default {@link KeepMajority}
 * @param stableAfter how long the same members must have been unreachable before they are downed; longer than gossip takes to
 *     reach everybody. Not negative. Default 1 s local, 2 s lan, 5 s wan
 * @param lease how long a node may act on the word of a quorum: the longest pause that costs it nothing, and the least time until
 *     a silent node is replaced. 100 ms to 10 min; renewed six times as often. Default 3 s local and lan, 10 s wan
 * @param guard what is added to that before a member is replaced, for clocks that differ in speed and events that are late. A hundredth of {@code lease} to all of it. Default 300 ms local, 500 ms lan, 1 s wan
 * @param giveUpAfter how long a node that belongs to the losing side waits for the others, without a lease and so harmless, before
 *     it downs itself. Zero where what it hosts does not ask for the lease: then it must stop at once. Default 5 s local, 20 s lan,
 *     60 s wan
 */
public record DowningSettings(
        Strategy strategy, Duration stableAfter, Duration lease, Duration guard, Duration giveUpAfter) {
    private static final Duration MIN_LEASE = Duration.ofMillis(100);
    private static final Duration MAX_LEASE = Duration.ofMinutes(10);
    private static final int MAX_LEASE_TO_GUARD_RATIO = 100;
    private static final int RENEWALS_PER_LEASE = 6;

    /** Checks each value and that the guard covers some drift. */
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

    /** Whether the store's record of the cluster says who counts: only where all members do. */
    public boolean usesClusterRecord() {
        return strategy instanceof KeepMajority majority && majority.role().isEmpty();
    }

    /** For nodes on one local network. */
    public static DowningSettings lan() {
        return new DowningSettings(
                new KeepMajority(""),
                Duration.ofSeconds(2),
                Duration.ofSeconds(3),
                Duration.ofMillis(500),
                Duration.ofSeconds(20));
    }

    /** How often the lease is renewed. */
    Duration renewInterval() {
        return lease.dividedBy(RENEWALS_PER_LEASE);
    }

    private static void requireNotNegative(String name, Duration value) {
        if (value.isNegative()) {
            throw new IllegalArgumentException(name + " must not be negative, was " + value.toMillis() + " ms");
        }
    }
}
