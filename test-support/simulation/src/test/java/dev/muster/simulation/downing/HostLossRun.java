package dev.muster.simulation.downing;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.rules.DowningRule;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Simulates the simultaneous loss of several hosts, so that connections to their nodes time out. The nodes use the
 * production failure detector.
 */
final class HostLossRun {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final long QUIET_NANOS = 20 * SECOND;
    private static final long STEP_NANOS = SECOND / 10;

    private HostLossRun() {}

    /**
     * Returns the median time, over the given number of seeds, until the survivors have removed the nodes on the lost
     * hosts.
     */
    static double medianSeconds(int nodes, int lostHosts, int seeds) {
        return IntStream.range(0, seeds)
                .mapToDouble(seed -> secondsUntilRemoved(seed, nodes, lostHosts))
                .sorted()
                .skip(seeds / 2)
                .findFirst()
                .orElseThrow();
    }

    private static double secondsUntilRemoved(long seed, int nodes, int lostHosts) {
        DowningRunPlan plan = new DowningRunPlan(
                nodes,
                0,
                DowningSettings.lan(),
                0.001,
                10 * SECOND,
                5 * SECOND,
                List.of(),
                true,
                AddressFaults.NONE,
                new FaultPlan(List.of()),
                QUIET_NANOS);
        DowningWorld world = new DowningWorld(seed, plan, EnumSet.noneOf(DowningRule.class), SwimDetector::new);
        SplittableRandom random = new SplittableRandom(seed);
        world.network.runUntil(QUIET_NANOS + random.nextLong(SECOND));
        List<SimulatedDowningNode> survivors = new ArrayList<>(world.runningNodes());
        while (survivors.size() > nodes - lostHosts) {
            world.crash(survivors.remove(random.nextInt(survivors.size())));
        }
        long sinceNanos = world.network.nowNanos();
        while (!survivors.stream()
                .allMatch(node -> Long.bitCount(node.daemon.gossip().members()) == survivors.size())) {
            world.network.runFor(STEP_NANOS);
        }
        return (double) (world.network.nowNanos() - sinceNanos) / SECOND;
    }
}
