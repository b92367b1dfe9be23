package dev.muster.simulation.downing;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.KeepOldest;
import dev.muster.membership.downing.StaticQuorum;
import dev.muster.membership.downing.Strategy;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The cluster configuration and the faults of one downing simulation, all derived from the seed.
 *
 * @param addressCount the number of addresses at which nodes run
 * @param lateStarters how many of the nodes start later instead of at time 0
 * @param settings the downing settings of every node
 * @param maxClockDrift the fraction by which a node's clock may run fast or slow
 * @param detectorTimeoutNanos how long a silent node still counts as reachable
 * @param maxExitNanos how long a leaving node may take to hand off its shards
 * @param leaveTimesNanos the times at which a random node leaves gracefully
 * @param crashTakesHostDown whether a crash also takes the host down, so that connections time out instead of being
 *     closed or refused
 * @param addressFaults the false evidence about addresses, and the available proof of an exit
 * @param faults the network and node faults
 * @param chaosNanos the time by which all faults have ended
 */
record DowningRunPlan(
        int addressCount,
        int lateStarters,
        DowningSettings settings,
        double maxClockDrift,
        long detectorTimeoutNanos,
        long maxExitNanos,
        List<Long> leaveTimesNanos,
        boolean crashTakesHostDown,
        AddressFaults addressFaults,
        FaultPlan faults,
        long chaosNanos) {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final Set<FaultKind> FAULT_KINDS = EnumSet.complementOf(EnumSet.of(
            FaultKind.BANDWIDTH,
            FaultKind.CORRUPTION,
            FaultKind.RESET,
            FaultKind.CLOCK,
            FaultKind.DISK_FULL,
            FaultKind.DEAD_CONNECTION,
            FaultKind.PROXY_RESTART));

    static DowningRunPlan random(long seed, int nodes, int seconds) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 3);
        int randomNodeCount = random.nextInt(10) == 0 ? random.nextInt(6, 10) : random.nextInt(2, 6);
        int addressCount = nodes == 0 ? randomNodeCount : nodes;
        Duration lease = Duration.ofSeconds(2);
        Duration guard = lease.dividedBy(random.nextBoolean() ? 10 : 5);
        Duration stable = Duration.ofMillis(List.of(0, 500, 1_000, 3_000).get(random.nextInt(4)));
        Duration giveUp = Duration.ofSeconds(random.nextBoolean() ? 3 : 15);
        long chaosNanos = seconds * SECOND;
        List<String> names =
                IntStream.range(0, addressCount).mapToObj(NodeTable::hostName).toList();
        return new DowningRunPlan(
                addressCount,
                random.nextInt(3) == 0 ? random.nextInt(addressCount) : 0,
                new DowningSettings(randomStrategy(random, addressCount), stable, lease, guard, giveUp),
                0.45 * guard.toNanos() / lease.toNanos(),
                random.nextLong(5 * SECOND / 6, 3 * SECOND), // More than two renewal intervals.
                random.nextLong(SECOND / 2, 6 * SECOND),
                random.longs(random.nextInt(4), SECOND, chaosNanos).boxed().toList(),
                random.nextInt(4) == 0,
                AddressFaults.random(seed, addressCount, false),
                FaultPlan.random(random.nextLong(), names, chaosNanos, FAULT_KINDS),
                chaosNanos);
    }

    private static Strategy randomStrategy(SplittableRandom random, int addressCount) {
        return switch (random.nextInt(8)) {
            case 0 -> new StaticQuorum(addressCount / 2 + 1, "");
            case 1 -> new KeepOldest(KeepOldest.IfAlone.DOWN, "");
            default -> new KeepMajority("");
        };
    }

    /** Returns a copy with different faults, and extends the fault period if necessary. */
    DowningRunPlan withFaults(FaultPlan newFaults) {
        return new DowningRunPlan(
                addressCount,
                lateStarters,
                settings,
                maxClockDrift,
                detectorTimeoutNanos,
                maxExitNanos,
                leaveTimesNanos,
                crashTakesHostDown,
                addressFaults,
                newFaults,
                Math.max(chaosNanos, newFaults.endNanos()));
    }

    /**
     * Returns the interval of a node's periodic tasks. It is a fifteenth of the lease duration, so that it is shorter
     * than the interval between lease renewals, which is a sixth.
     */
    long tickNanos() {
        return settings.lease().toNanos() / 15;
    }

    /**
     * Returns for how many periodic ticks the leader waits for gossip convergence before it moves joining members to
     * Pekko's WeaklyUp status.
     */
    int weaklyUpTicks() {
        return 15;
    }

    /**
     * Returns the time within which the cluster must recover after the faults. It allows for three downing decisions
     * and for a node that downs itself and restarts.
     *
     * <p>A node that joined through an already removed member receives messages from the others, but is unknown to all
     * of them. It downs itself only after ten lease periods.
     */
    long maxRecoveryNanos() {
        long decisionNanos = detectorTimeoutNanos
                + settings.stableAfter().toNanos()
                + settings.lease().plus(settings.guard()).toNanos()
                + 3 * SECOND;
        long leaselessTimeoutNanos = 10 * settings.lease().toNanos();
        return 3 * decisionNanos
                + Math.max(leaselessTimeoutNanos, settings.giveUpAfter().toNanos())
                + maxExitNanos;
    }
}
