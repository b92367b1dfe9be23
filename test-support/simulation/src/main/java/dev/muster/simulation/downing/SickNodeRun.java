package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.Links;
import dev.muster.faults.PauseMode;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.rules.DowningRule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Simulates a cluster in which one node is sick for a while: it stalls repeatedly, and 30% of the messages to and from
 * it are lost. Afterward it either recovers or leaves. The nodes use the production failure detector.
 */
final class SickNodeRun {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final long QUIET_NANOS = 5 * SECOND;
    private static final double LOSS = 0.3;

    private final int sickAddress;
    private final boolean leavesAfterward;
    private final DowningWorld world;

    private SickNodeRun(long seed, int nodes, Duration sickDuration) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 7);
        this.sickAddress = random.nextInt(nodes);
        this.leavesAfterward = random.nextBoolean();
        this.world = new DowningWorld(
                seed,
                new DowningRunPlan(
                        nodes,
                        0,
                        DowningSettings.lan(),
                        0.001,
                        10 * SECOND,
                        5 * SECOND,
                        List.of(),
                        false,
                        AddressFaults.NONE,
                        randomFaultPlan(random, nodes, sickDuration.toNanos()),
                        QUIET_NANOS + sickDuration.toNanos()),
                EnumSet.noneOf(DowningRule.class),
                SwimDetector::new);
    }

    private FaultPlan randomFaultPlan(SplittableRandom random, int nodes, long durationNanos) {
        String name = NodeTable.hostName(sickAddress);
        List<String> others = IntStream.range(0, nodes)
                .filter(address -> address != sickAddress)
                .mapToObj(NodeTable::hostName)
                .toList();
        List<Fault> faults = new ArrayList<>();
        for (Links links : List.of(new Links(List.of(name), others), new Links(others, List.of(name)))) {
            faults.add(new Fault(QUIET_NANOS, new Effect.Unreliable(FaultKind.LOSS, LOSS, links), durationNanos));
        }
        long endNanos = QUIET_NANOS + durationNanos;
        for (long atNanos = QUIET_NANOS; atNanos < endNanos; atNanos += random.nextLong(SECOND, 8 * SECOND)) {
            long stallNanos = Math.min(random.nextLong(SECOND / 10, 4 * SECOND), endNanos - atNanos);
            faults.add(new Fault(atNanos, new Effect.Pause(name, PauseMode.STOP), stallNanos));
            atNanos += stallNanos;
        }
        return new FaultPlan(faults);
    }

    /** Runs until the cluster has recovered or an invariant is violated. */
    static DowningSimulation.SickNodeResult run(long seed, int nodes, Duration sickDuration) {
        return new SickNodeRun(seed, nodes, sickDuration).execute(seed);
    }

    private DowningSimulation.SickNodeResult execute(long seed) {
        Optional<String> violation = world.runAndCatchViolation(() -> {
            world.runFaultPeriod();
            if (leavesAfterward) {
                world.findNodeAt(sickAddress).ifPresent(SimulatedDowningNode::leave);
            }
            world.runUntilRecovered();
        });
        int healthyRemoved = 0;
        for (int address = 0; address < world.nodeTable.addressCount; address++) {
            healthyRemoved += address == sickAddress || isOriginalNodeRunning(address) ? 0 : 1;
        }
        return new DowningSimulation.SickNodeResult(
                seed, healthyRemoved, !isOriginalNodeRunning(sickAddress), violation);
    }

    /** Returns whether the first node at this address is still running, as opposed to a restarted one. */
    private boolean isOriginalNodeRunning(int address) {
        return world.findNodeAt(address)
                .filter(node -> node.nodeIndex == address)
                .isPresent();
    }
}
