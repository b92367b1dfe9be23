package dev.muster.simulation.downing;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.DowningSettings;
import dev.muster.membership.lease.Rule;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** Some hosts are lost at once, so that nobody answers for their nodes. Failure detection is what real nodes have. */
final class SilentRun {
    private static final long SECOND = 1_000 * World.MILLISECOND;
    private static final long QUIET_NANOS = 20 * SECOND;
    private static final long STEP_NANOS = SECOND / 10;

    private SilentRun() {}

    /** How many seconds pass until the others have removed {@code silent} of {@code nodes}; the median of so many seeds. */
    static double medianSeconds(int nodes, int silent, int seeds) {
        return IntStream.range(0, seeds)
                .mapToDouble(seed -> seconds(seed, nodes, silent))
                .sorted()
                .skip(seeds / 2)
                .findFirst()
                .orElseThrow();
    }

    private static double seconds(long seed, int nodes, int silent) {
        Plan plan = new Plan(
                nodes,
                0,
                DowningSettings.lan(),
                0.001,
                10 * SECOND,
                5 * SECOND,
                List.of(),
                true,
                Port.SILENT,
                new FaultPlan(List.of()),
                QUIET_NANOS);
        World world = new World(seed, plan, EnumSet.noneOf(Rule.class), SwimDetector::new);
        SplittableRandom random = new SplittableRandom(seed);
        world.network.runUntil(QUIET_NANOS + random.nextLong(SECOND));
        List<Node> left = new ArrayList<>(world.running());
        while (left.size() > nodes - silent) {
            world.crash(left.remove(random.nextInt(left.size())));
        }
        long sinceNanos = world.network.nowNanos();
        while (!left.stream()
                .allMatch(node -> Long.bitCount(node.daemon.gossip().members()) == left.size())) {
            world.network.runFor(STEP_NANOS);
        }
        return (double) (world.network.nowNanos() - sinceNanos) / SECOND;
    }
}
