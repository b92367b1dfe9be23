package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.Links;
import dev.muster.faults.PauseMode;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.DowningSettings;
import dev.muster.membership.lease.Rule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * A cluster in which one node is sick for a while: it stands still again and again, and three in ten of all messages to and from it are
 * lost. Then it is well again, or leaves. Failure detection is what real nodes have.
 */
final class SickRun {
    private static final long SECOND = 1_000 * World.MILLISECOND;
    private static final long QUIET_NANOS = 5 * SECOND;
    private static final double LOSS = 0.3;

    private final int sick;
    private final boolean isToLeave;
    private final World world;

    private SickRun(long seed, int nodes, Duration sickness) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 7);
        this.sick = random.nextInt(nodes);
        this.isToLeave = random.nextBoolean();
        this.world = new World(
                seed,
                new Plan(
                        nodes,
                        0,
                        DowningSettings.lan(),
                        0.001,
                        10 * SECOND,
                        5 * SECOND,
                        List.of(),
                        false,
                        Port.SILENT,
                        faults(random, nodes, sickness.toNanos()),
                        QUIET_NANOS + sickness.toNanos()),
                EnumSet.noneOf(Rule.class),
                SwimDetector::new);
    }

    private FaultPlan faults(SplittableRandom random, int nodes, long lengthNanos) {
        String name = Cast.nameOf(sick);
        List<String> others = IntStream.range(0, nodes)
                .filter(address -> address != sick)
                .mapToObj(Cast::nameOf)
                .toList();
        List<Fault> faults = new ArrayList<>();
        for (Links links : List.of(new Links(List.of(name), others), new Links(others, List.of(name)))) {
            faults.add(new Fault(QUIET_NANOS, new Effect.Unreliable(FaultKind.LOSS, LOSS, links), lengthNanos));
        }
        long endNanos = QUIET_NANOS + lengthNanos;
        for (long atNanos = QUIET_NANOS; atNanos < endNanos; atNanos += random.nextLong(SECOND, 8 * SECOND)) {
            long stallNanos = Math.min(random.nextLong(SECOND / 10, 4 * SECOND), endNanos - atNanos);
            faults.add(new Fault(atNanos, new Effect.Pause(name, PauseMode.STOP), stallNanos));
            atNanos += stallNanos;
        }
        return new FaultPlan(faults);
    }

    /** Runs to the end or to the first violation. */
    static DowningSimulation.Sickness run(long seed, int nodes, Duration sickness) {
        return new SickRun(seed, nodes, sickness).result(seed);
    }

    private DowningSimulation.Sickness result(long seed) {
        Optional<String> violation = world.brokenBy(() -> {
            world.disturb();
            if (isToLeave) {
                world.listening(sick).ifPresent(Node::leave);
            }
            world.recover();
        });
        int lost = 0;
        for (int address = 0; address < world.cast.addresses; address++) {
            lost += address == sick || isFirst(address) ? 0 : 1;
        }
        return new DowningSimulation.Sickness(seed, lost, !isFirst(sick), violation);
    }

    /** Whether the run that was there from the beginning still is. */
    private boolean isFirst(int address) {
        return world.listening(address).filter(node -> node.run == address).isPresent();
    }
}
