package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.rules.DowningRule;
import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Simulates faults that must not cause any removal. Either the cluster is partitioned repeatedly, each time for less
 * than the stable period, or one link is cut and a firewall refuses connections to the healthy node at its other end.
 */
final class HarmlessFaultsRun {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    /** Long enough that a link that is cut again does not count as flapping. */
    private static final long CUT_INTERVAL_NANOS = 15 * SECOND;

    /** The simulated detector listens to lease messages, and a member may get only every second renewal. */
    private static final long DETECTOR_TIMEOUT_NANOS = 5 * SECOND / 6;

    private static final int CUTS = 3;
    private static final DowningSettings SETTINGS = new DowningSettings(
            new KeepMajority(""),
            Duration.ofSeconds(3),
            Duration.ofSeconds(2),
            Duration.ofMillis(200),
            Duration.ofSeconds(15));

    private HarmlessFaultsRun() {}

    /** Runs one seed and returns the violation, if there was one. */
    static Optional<String> run(long seed, Set<DowningRule> disabledRules) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 11);
        int nodes = random.nextInt(3, 8);
        boolean isPartition = random.nextBoolean();
        DowningRunPlan plan = new DowningRunPlan(
                nodes,
                0,
                SETTINGS,
                0.01,
                DETECTOR_TIMEOUT_NANOS,
                SECOND,
                List.of(),
                false,
                isPartition
                        ? AddressFaults.NONE
                        : new AddressFaults(
                                PortStatus.REFUSED, AddressFaults.ExitProof.NONE, false, AddressFaults.NO_CLONE),
                randomCuts(random, nodes, isPartition),
                (CUTS + 1) * CUT_INTERVAL_NANOS);
        DowningWorld world = new DowningWorld(seed, plan, disabledRules);
        return world.runAndCatchViolation(() -> {
            world.runFaultPeriod();
            world.runUntilRecovered();
            requireNoneRemoved(world);
        });
    }

    private static FaultPlan randomCuts(SplittableRandom random, int nodes, boolean isPartition) {
        List<Fault> faults = new ArrayList<>();
        for (int cut = 1; cut <= CUTS; cut++) {
            List<String> near = new ArrayList<>();
            List<String> far = new ArrayList<>(
                    IntStream.range(0, nodes).mapToObj(NodeTable::hostName).toList());
            for (int moved = isPartition ? random.nextInt(1, nodes) : 1; moved > 0; moved--) {
                near.add(far.remove(random.nextInt(far.size())));
            }
            if (!isPartition) {
                far = List.of(far.get(random.nextInt(far.size())));
            }
            long lengthNanos = random.nextLong(SECOND, 3 * SECOND);
            faults.add(new Fault(cut * CUT_INTERVAL_NANOS, new Effect.Partition(near, far), lengthNanos));
        }
        return new FaultPlan(faults);
    }

    private static void requireNoneRemoved(DowningWorld world) {
        for (int address = 0; address < world.nodeTable.addressCount; address++) {
            int first = address;
            if (world.findNodeAt(address)
                    .filter(node -> node.nodeIndex == first)
                    .isEmpty()) {
                throw new DowningViolationException(
                        "node " + first + " was removed although it was healthy" + world.runningNodes());
            }
        }
    }
}
