package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.formation.Formation;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.DowningSettings;
import dev.muster.membership.lease.Rule;
import dev.muster.simulation.formation.FormationSimulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster from its first node on: formation, downing, a supervisor that starts again who has ended, and the store, in one world. There are
 * one to nine nodes, of which some are contact points. Whatever happens no two clusters may act; afterwards there is one, and all are in it.
 */
public final class ClusterRun {
    private static final long SECOND = 1_000 * World.MILLISECOND;
    private static final int MOST_NODES = 9;
    private static final long CHAOS_NANOS = 90 * SECOND;
    private static final int MOST_CUTS = 3;
    private static final int MOST_STILLBORN = 4;
    private static final Set<FaultKind> KINDS = EnumSet.complementOf(EnumSet.of(
            FaultKind.BANDWIDTH, FaultKind.CORRUPTION, FaultKind.RESET, FaultKind.CLOCK, FaultKind.DISK_FULL));

    private static final Duration LEASE = Duration.ofSeconds(2);
    private static final Duration GUARD = Duration.ofMillis(200);

    /** Whether the nodes share a store that keeps a record of their cluster. */
    public enum Store {
        /** They do, however slow it is and whoever reaches it. */
        SHARED,
        /** They do not; then two clusters may act until they meet. */
        NONE;

        /** What formation is told of it. */
        public @Nullable Duration longestLease() {
            return this == SHARED ? LEASE.plus(GUARD) : null;
        }
    }

    private final World world;

    private ClusterRun(long seed, Store store, FormationSimulation.Maker maker, Set<Rule> off) {
        boolean hasStore = store == Store.SHARED;
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 17);
        int nodes = random.nextInt(1, MOST_NODES + 1);
        int late = random.nextInt(3) == 0 ? random.nextInt(nodes) : 0;
        late = hasStore || nodes == 1 ? late : Math.min(late, nodes - 2);
        Plan plan = new Plan(
                nodes,
                late,
                new DowningSettings(
                        new KeepMajority(""),
                        Duration.ofMillis(random.nextInt(2) * 1_000L),
                        LEASE,
                        GUARD,
                        Duration.ofSeconds(random.nextBoolean() ? 3 : 15)),
                0.04,
                random.nextLong(SECOND / 2, 3 * SECOND),
                random.nextLong(SECOND / 2, 6 * SECOND),
                random.longs(random.nextInt(3), SECOND, CHAOS_NANOS).boxed().toList(),
                random.nextInt(4) == 0,
                Port.SILENT,
                faults(random, nodes),
                CHAOS_NANOS);
        Cast cast = new Cast(nodes, 1);
        int first = Math.max(1, nodes - late);
        // Without a store a lone contact point forms a cluster of its own whenever it starts.
        int seeds = hasStore || first == 1 ? random.nextInt(1, first + 1) : random.nextInt(2, first + 1);
        this.world = new World(seed, plan, off, Founding.of(cast, seeds, maker, hasStore));
        for (int count = late == 0 ? 0 : random.nextInt(MOST_STILLBORN + 1); count > 0; count--) {
            int address = nodes - 1 - random.nextInt(late);
            long startNanos = random.nextLong(CHAOS_NANOS);
            world.network.at(startNanos, () -> world.startIfFree(address));
            // All are started again at the end of the faults.
            long endNanos = Math.min(CHAOS_NANOS - 1, startNanos + random.nextLong(2 * SECOND));
            world.network.at(endNanos, () -> world.listening(address).ifPresent(world::crash));
        }
    }

    private static FaultPlan faults(SplittableRandom random, int nodes) {
        List<String> names = IntStream.range(0, nodes).mapToObj(Cast::nameOf).toList();
        List<Fault> faults = new ArrayList<>();
        if (nodes > 1) {
            faults.addAll(FaultPlan.random(random.nextLong(), names, CHAOS_NANOS, KINDS)
                    .faults());
        }
        for (int cut = nodes == 1 ? 0 : random.nextInt(MOST_CUTS + 1); cut > 0; cut--) {
            List<String> near = new ArrayList<>();
            List<String> far = new ArrayList<>(names);
            for (int moved = random.nextInt(1, nodes); moved > 0; moved--) {
                near.add(far.remove(random.nextInt(far.size())));
            }
            long fromNanos = random.nextLong(CHAOS_NANOS);
            long lengthNanos = random.nextLong(CHAOS_NANOS - fromNanos);
            faults.add(new Fault(fromNanos, new Effect.Partition(near, far), lengthNanos));
        }
        return new FaultPlan(faults);
    }

    /** What was broken, if anything was. */
    public static Optional<String> run(long seed, Store store) {
        return run(
                seed,
                store,
                (origin, settings, random) -> new Formation(origin, settings, store.longestLease(), random),
                EnumSet.noneOf(Rule.class));
    }

    /** The same with cores of formation that {@code maker} makes, and without some rules of downing. */
    public static Optional<String> run(long seed, Store store, FormationSimulation.Maker maker, Set<Rule> off) {
        ClusterRun run = new ClusterRun(seed, store, maker, off);
        return run.world.brokenBy(() -> {
            run.world.disturb();
            run.world.startAll();
            run.world.recover();
        });
    }
}
