package dev.muster.simulation.downing;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.KeepOldest;
import dev.muster.membership.downing.StaticQuorum;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.lease.DeadMemberTracker.PortStatus;
import dev.muster.membership.lease.DowningSettings;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * What one run has and what happens to it; all of it follows from the seed.
 *
 * @param addressCount where nodes run
 * @param lateStarters how many of them start only later
 * @param settings of every node
 * @param maxClockDrift by how much a clock may be too fast or too slow, as a share
 * @param detectorTimeoutNanos how long a silent node is taken for well
 * @param maxExitNanos how long a node that leaves may take to hand over
 * @param leaveTimesNanos when somebody wishes to leave
 * @param crashTakesHostDown whether nobody answers for a process that has crashed, as its host is gone, too
 * @param portStatusAcrossCuts what a connection meets where the network is cut
 * @param faults of network and nodes
 * @param chaosNanos when they have ended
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
        PortStatus portStatusAcrossCuts,
        FaultPlan faults,
        long chaosNanos) {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final Set<FaultKind> FAULT_KINDS = EnumSet.complementOf(EnumSet.of(
            FaultKind.BANDWIDTH, FaultKind.CORRUPTION, FaultKind.RESET, FaultKind.CLOCK, FaultKind.DISK_FULL));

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
                random.nextLong(SECOND / 2, 3 * SECOND),
                random.nextLong(SECOND / 2, 6 * SECOND),
                random.longs(random.nextInt(4), SECOND, chaosNanos).boxed().toList(),
                random.nextInt(4) == 0,
                PortStatus.INCONCLUSIVE,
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

    /** The same with other faults. */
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
                portStatusAcrossCuts,
                newFaults,
                Math.max(chaosNanos, newFaults.endNanos()));
    }

    /** How often a node does what it does from time to time: several times in each sixth of a lease. */
    long tickNanos() {
        return settings.lease().toNanos() / 15;
    }

    /** How long a leader that can do no more waits before it makes those who join weakly up. */
    int weaklyUpTicks() {
        return 15;
    }

    /**
     * Within this everybody who is left must be at one: whoever is missed twice, gives up and starts again. Who joined somebody that the
     * others have removed hears of all and is known to none, so it waits for the length of ten leases.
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
