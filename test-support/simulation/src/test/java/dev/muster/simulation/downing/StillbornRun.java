package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.PauseMode;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.Phase;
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

/**
 * A cluster that others join in numbers, and end before they are up: their processes alone, or their hosts, too. Whoever was a member
 * before has to stay one.
 */
final class StillbornRun {
    private static final long SECOND = 1_000 * World.MILLISECOND;
    private static final long ROUND_NANOS = 20 * SECOND;
    private static final int ROUNDS = 4;
    private static final DowningSettings SETTINGS = new DowningSettings(
            new KeepMajority(""),
            Duration.ofSeconds(1),
            Duration.ofSeconds(3),
            Duration.ofMillis(300),
            Duration.ofSeconds(5));

    private final int old;
    private final World world;
    private int stillborn;

    private StillbornRun(long seed, Set<Rule> off) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 13);
        this.old = random.nextInt(2, 6);
        int newcomers = old + random.nextInt(5);
        Plan plan = new Plan(
                old + newcomers,
                newcomers,
                SETTINGS,
                0.01,
                2 * SECOND,
                SECOND,
                List.of(),
                false,
                Port.SILENT,
                stalls(random),
                ROUNDS * ROUND_NANOS);
        this.world = new World(seed, plan, off);
        for (int address = old; address < old + newcomers; address++) {
            int newcomer = address;
            for (int round = 1; round < ROUNDS; round++) {
                long startNanos = round * ROUND_NANOS;
                world.network.at(startNanos, () -> world.startIfFree(newcomer));
                world.network.at(startNanos + random.nextLong(SECOND / 2, SECOND), () -> end(newcomer));
            }
        }
    }

    /** One member is slow to see who joins, so that nobody is up before it does. */
    private FaultPlan stalls(SplittableRandom random) {
        List<Fault> stalls = new ArrayList<>();
        for (int round = 1; round < ROUNDS; round++) {
            String name = Cast.nameOf(random.nextInt(old));
            stalls.add(new Fault(round * ROUND_NANOS, new Effect.Pause(name, PauseMode.STOP), SECOND));
        }
        return new FaultPlan(stalls);
    }

    private void end(int newcomer) {
        world.listening(newcomer)
                .filter(node -> world.running().stream()
                        .noneMatch(other -> Bits.has(other.daemon.gossip().in(Phase.UP), node.run)))
                .ifPresent(node -> {
                    stillborn += node.daemon.isMember() ? 1 : 0;
                    world.crash(node);
                });
    }

    /** What was broken, if anything was. */
    static Optional<String> run(long seed, Set<Rule> off) {
        StillbornRun run = new StillbornRun(seed, off);
        return run.world.brokenBy(run::live);
    }

    private void live() {
        world.disturb();
        world.recover();
        for (int address = 0; address < old; address++) {
            int first = address;
            if (world.listening(address).filter(node -> node.run == first).isEmpty()) {
                throw new Violation(first + " has ended with " + stillborn + " who joined" + world.running());
            }
        }
    }
}
