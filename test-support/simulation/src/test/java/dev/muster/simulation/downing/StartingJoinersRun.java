package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.rules.DowningRule;
import dev.muster.simulation.FaultPlanExecutor;
import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/** Simulates a cluster that grows by nodes which take seconds to start. Nothing proves that a process has exited. */
final class StartingJoinersRun {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final long MAX_START_NANOS = 6 * SECOND;
    private static final long OBSERVED_NANOS = 40 * SECOND;
    private static final Duration LEASE = Duration.ofSeconds(3);
    private static final Duration GUARD = Duration.ofMillis(300);

    private final SplittableRandom random;
    private final DowningWorld world;
    private final List<SimulatedDowningNode> members;

    /** Creates up to three members, and up to six addresses for joiners. Half of the default clusters have a store. */
    private StartingJoinersRun(long seed, int minMembers, Strategy strategy, Set<DowningRule> disabledRules) {
        this.random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 37);
        int memberCount = random.nextInt(minMembers, 4);
        int addresses = memberCount + random.nextInt(memberCount + 1, 7);
        DowningSettings settings =
                new DowningSettings(strategy, Duration.ofSeconds(1), LEASE, GUARD, Duration.ofSeconds(20));
        DowningRunPlan plan = new DowningRunPlan(
                addresses,
                0,
                settings,
                0.01,
                2 * SECOND,
                SECOND,
                List.of(),
                true,
                AddressFaults.NONE,
                new FaultPlan(List.of()),
                SECOND);
        FormationSetup formation =
                FormationSetup.of(new NodeTable(addresses, 1), memberCount, Set.of(), hasStore(seed, strategy), false);
        this.world = new DowningWorld(seed, plan, disabledRules, formation);
        world.slowStarters = -1;
        world.maxStartNanos = MAX_START_NANOS;
        world.runningNodes().subList(memberCount, addresses).forEach(world::crash);
        world.recordStore.setOutage(0, 0);
        world.recordStore.makeReliable();
        this.members = world.runningNodes();
    }

    private static boolean hasStore(long seed, Strategy strategy) {
        return strategy instanceof KeepMajority && seed % 2 == 0;
    }

    /**
     * Kills each joiner at a random time, unless it has finished starting by then. In half of the runs, all joiners die
     * before the first has finished. The members must hold their leases throughout.
     */
    static Optional<String> runWithDyingJoiners(long seed, Strategy strategy, Set<DowningRule> disabledRules) {
        return new StartingJoinersRun(seed, 1, strategy, disabledRules).killJoiners();
    }

    private Optional<String> killJoiners() {
        return world.runAndCatchViolation(() -> {
            List<SimulatedDowningNode> joiners = startJoiners();
            world.maxStartNanos = random.nextBoolean() ? MAX_START_NANOS : 1_000 * MAX_START_NANOS;
            for (SimulatedDowningNode joiner : joiners) {
                world.network.scheduleAt(world.network.nowNanos() + random.nextLong(MAX_START_NANOS), () -> {
                    if (!joiner.hasFinishedStarting() && !joiner.isTerminated()) {
                        world.crash(joiner);
                    }
                });
            }
            for (long elapsed = 0; elapsed < OBSERVED_NANOS; elapsed += SECOND / 10) {
                world.network.runFor(SECOND / 10);
                if (!members.stream().allMatch(SimulatedDowningNode::hasLease)) {
                    throw new DowningViolationException("a healthy member has stopped serving" + members);
                }
            }
            world.maxStartNanos = MAX_START_NANOS;
            world.runUntilRecovered();
        });
    }

    /**
     * Splits the cluster at random while the joiners start and become voters. In a third of the runs, some nodes lack the
     * starting role. No node may hold a lease once it is fenced, and the cluster must recover.
     */
    static Optional<String> runWithPartition(long seed, Strategy strategy, Set<DowningRule> disabledRules) {
        // Without a store, a single contact point forms a second cluster whenever it restarts.
        int minMembers = hasStore(seed, strategy) ? 1 : 2;
        return new StartingJoinersRun(seed, minMembers, strategy, disabledRules).partition();
    }

    private Optional<String> partition() {
        if (random.nextInt(3) == 0) {
            world.slowStarters = random.nextLong();
        }
        return world.runAndCatchViolation(() -> {
            List<SimulatedDowningNode> near = startJoiners();
            List<SimulatedDowningNode> far = world.runningNodes();
            near.removeIf(joiner -> near.size() > 1 && random.nextInt(4) == 0);
            members.stream().skip(1).filter(member -> random.nextBoolean()).forEach(near::add);
            far.removeAll(near);
            if (!near.isEmpty()) {
                Effect cut = new Effect.Partition(namesOf(near), namesOf(far));
                Fault fault = new Fault(random.nextLong(MAX_START_NANOS), cut, random.nextLong(SECOND, 25 * SECOND));
                FaultPlanExecutor.schedulePlan(new FaultPlan(List.of(fault)), world.network, world);
            }
            world.network.runFor(OBSERVED_NANOS);
            world.runUntilRecovered();
        });
    }

    private List<SimulatedDowningNode> startJoiners() {
        world.runUntilRecovered();
        world.startNodesAtFreeAddresses();
        List<SimulatedDowningNode> joiners = world.runningNodes();
        joiners.removeAll(members);
        return joiners;
    }

    private static List<String> namesOf(List<SimulatedDowningNode> nodes) {
        return nodes.stream().map(node -> node.name).toList();
    }

    /** Runs the random faults, restarts and leaves of {@link RandomDowningRun} on nodes that take time to start. */
    static Optional<String> runRandomFaults(long seed) {
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 41);
        DowningWorld world = new DowningWorld(seed, DowningRunPlan.random(seed, 0, 40), Set.of());
        world.slowStarters = random.nextInt(3) == 0 ? random.nextLong() : -1;
        world.maxStartNanos = 3 * SECOND;
        return world.runAndCatchViolation(() -> {
            world.runFaultPeriod();
            world.runUntilRecovered();
        });
    }
}
