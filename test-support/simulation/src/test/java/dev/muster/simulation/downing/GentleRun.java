package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.DowningSettings;
import dev.muster.membership.lease.Rule;
import dev.muster.simulation.downing.World.Violation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * A cluster in which nobody has to go. Either it is parted again and again, each time for less than the stable period; or a link is cut,
 * and a firewall refuses connections for the far end, which is well. Whoever is removed all the same was removed for nothing.
 */
final class GentleRun {
    private static final long SECOND = 1_000 * World.MILLISECOND;
    /** So long that a link which is cut again does not count as one that flaps. */
    private static final long APART_NANOS = 15 * SECOND;

    private static final int CUTS = 3;
    private static final DowningSettings SETTINGS = new DowningSettings(
            new KeepMajority(""),
            Duration.ofSeconds(3),
            Duration.ofSeconds(2),
            Duration.ofMillis(200),
            Duration.ofSeconds(15));

    private GentleRun() {}

    /** What was broken, if anything was. */
    static Optional<String> run(long seed, Set<Rule> off) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 11);
        int nodes = random.nextInt(3, 8);
        boolean isParted = random.nextBoolean();
        Plan plan = new Plan(
                nodes,
                0,
                SETTINGS,
                0.01,
                SECOND / 2,
                SECOND,
                List.of(),
                false,
                isParted ? Port.SILENT : Port.REFUSED,
                cuts(random, nodes, isParted),
                (CUTS + 1) * APART_NANOS);
        World world = new World(seed, plan, off);
        return world.brokenBy(() -> {
            world.disturb();
            world.recover();
            requireAll(world);
        });
    }

    private static FaultPlan cuts(SplittableRandom random, int nodes, boolean isParted) {
        List<Fault> faults = new ArrayList<>();
        for (int cut = 1; cut <= CUTS; cut++) {
            List<String> near = new ArrayList<>();
            List<String> far = new ArrayList<>(
                    IntStream.range(0, nodes).mapToObj(Cast::nameOf).toList());
            for (int moved = isParted ? random.nextInt(1, nodes) : 1; moved > 0; moved--) {
                near.add(far.remove(random.nextInt(far.size())));
            }
            if (!isParted) {
                far = List.of(far.get(random.nextInt(far.size())));
            }
            long lengthNanos = random.nextLong(SECOND, 3 * SECOND);
            faults.add(new Fault(cut * APART_NANOS, new Effect.Partition(near, far), lengthNanos));
        }
        return new FaultPlan(faults);
    }

    private static void requireAll(World world) {
        for (int address = 0; address < world.cast.addresses; address++) {
            int first = address;
            if (world.listening(address).filter(node -> node.run == first).isEmpty()) {
                throw new Violation(first + " was removed for nothing" + world.running());
            }
        }
    }
}
