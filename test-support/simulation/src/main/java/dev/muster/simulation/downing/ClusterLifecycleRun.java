package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.FormationRule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Simulates a cluster from the start of its first node, including formation, downing, an optional shared database, and
 * a supervisor that restarts terminated nodes. There are one to nine nodes, some of which are contact points (seed
 * nodes). Two clusters that share a database must never serve shards at the same time, and after the faults all nodes
 * must be in one cluster.
 */
public final class ClusterLifecycleRun {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final int MAX_NODES = 9;
    private static final long CHAOS_NANOS = 90 * SECOND;
    private static final int MAX_CUTS = 3;
    private static final int MAX_FAILED_JOINERS = 4;
    private static final Set<FaultKind> FAULT_KINDS = EnumSet.complementOf(EnumSet.of(
            FaultKind.BANDWIDTH,
            FaultKind.CORRUPTION,
            FaultKind.RESET,
            FaultKind.CLOCK,
            FaultKind.DISK_FULL,
            FaultKind.DEAD_CONNECTION,
            FaultKind.PROXY_RESTART));

    private static final Duration LEASE = Duration.ofSeconds(2);
    private static final Duration GUARD = Duration.ofMillis(200);

    /** Selects whether the nodes share a database that records which cluster is the active one. */
    public enum StoreMode {
        /**
         * The nodes share a database that records the active cluster. It can be slow or unreachable for some of them.
         */
        SHARED,
        /**
         * The nodes share no database that records the active cluster, so two separately formed clusters may both serve
         * shards until they discover each other.
         */
        NONE
    }

    private final DowningWorld world;
    private final int contactPointCount;

    private ClusterLifecycleRun(
            long seed, StoreMode storeMode, Set<FormationRule> disabledFormationRules, Set<DowningRule> disabledRules) {
        boolean hasStore = storeMode == StoreMode.SHARED;
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 17);
        int nodes = random.nextInt(1, MAX_NODES + 1);
        int lateNodes = random.nextInt(3) == 0 ? random.nextInt(nodes) : 0;
        boolean isSeedCutOff = !hasStore && nodes > 2 && seed % 2 == 1;
        DowningRunPlan plan = new DowningRunPlan(
                nodes,
                lateNodes,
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
                AddressFaults.random(seed, nodes, hasStore),
                randomFaultPlan(random, nodes, isSeedCutOff),
                CHAOS_NANOS);
        NodeTable nodeTable = new NodeTable(nodes, 1);
        int initialNodes = Math.max(1, nodes - lateNodes);
        this.contactPointCount = isSeedCutOff ? 1 : random.nextInt(1, initialNodes + 1);
        this.world = new DowningWorld(
                seed,
                plan,
                disabledRules,
                FormationSetup.of(
                        nodeTable,
                        contactPointCount,
                        disabledFormationRules,
                        hasStore,
                        plan.addressFaults().hasWrongDns()));
        for (int count = lateNodes == 0 ? 0 : random.nextInt(MAX_FAILED_JOINERS + 1); count > 0; count--) {
            int address = nodes - 1 - random.nextInt(lateNodes);
            long startNanos = random.nextLong(CHAOS_NANOS);
            world.network.scheduleAt(startNanos, () -> world.startNodeIfAddressFree(address));
            // Crash the joining node before the fault period ends, because every stopped node is started again at that
            // point and must then stay up.
            long endNanos = Math.min(CHAOS_NANOS - 1, startNanos + random.nextLong(2 * SECOND));
            world.network.scheduleAt(endNanos, () -> world.findNodeAt(address).ifPresent(world::crash));
        }
    }

    private static FaultPlan randomFaultPlan(SplittableRandom random, int nodes, boolean isSeedCutOff) {
        List<String> names =
                IntStream.range(0, nodes).mapToObj(NodeTable::hostName).toList();
        List<Fault> faults = new ArrayList<>();
        if (nodes > 1) {
            faults.addAll(FaultPlan.random(random.nextLong(), names, CHAOS_NANOS, FAULT_KINDS)
                    .faults());
        }
        for (int cut = nodes == 1 ? 0 : random.nextInt(MAX_CUTS + 1); cut > 0; cut--) {
            List<String> near = new ArrayList<>();
            List<String> far = new ArrayList<>(names);
            for (int moved = random.nextInt(1, nodes); moved > 0; moved--) {
                near.add(far.remove(random.nextInt(far.size())));
            }
            long fromNanos = random.nextLong(CHAOS_NANOS);
            long lengthNanos = random.nextLong(CHAOS_NANOS - fromNanos);
            faults.add(new Fault(fromNanos, new Effect.Partition(near, far), lengthNanos));
        }
        if (isSeedCutOff) { // The only seed restarts where it hears no member, and so forms a second cluster.
            faults.add(new Fault(
                    70 * SECOND, new Effect.Partition(names.subList(0, 1), names.subList(1, nodes)), 19 * SECOND));
            faults.addAll(FaultPlan.parse("71s restart " + names.get(0)).faults());
        }
        return new FaultPlan(faults);
    }

    /**
     * Runs the simulation for one random seed, and returns a description of the violated invariant, or empty if the run
     * passed.
     */
    public static Optional<String> runAndFindViolation(long seed, StoreMode storeMode) {
        return runAndFindViolation(seed, storeMode, Set.of(), EnumSet.noneOf(DowningRule.class));
    }

    /**
     * Runs the simulation for one random seed with some rules of formation and downing disabled.
     * Returns a description of the violated invariant, or empty if the run passed.
     */
    public static Optional<String> runAndFindViolation(
            long seed, StoreMode storeMode, Set<FormationRule> disabledFormationRules, Set<DowningRule> disabledRules) {
        ClusterLifecycleRun run = new ClusterLifecycleRun(seed, storeMode, disabledFormationRules, disabledRules);
        return run.world.runAndCatchViolation(() -> {
            run.world.runFaultPeriod();
            run.world.startNodesAtFreeAddresses();
            if (run.canHaveCluster()) {
                run.world.runUntilRecovered();
            }
        });
    }

    /** A {@link NodeTable} allows few starts per address, so the only nodes that may form a cluster can run out. */
    private boolean canHaveCluster() {
        return IntStream.range(0, contactPointCount)
                        .anyMatch(address -> world.findNodeAt(address).isPresent())
                || world.runningNodes().stream().anyMatch(node -> node.daemon.isMember());
    }
}
