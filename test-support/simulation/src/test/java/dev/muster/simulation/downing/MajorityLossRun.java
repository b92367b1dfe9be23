package dev.muster.simulation.downing;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.FormationRule;
import dev.muster.simulation.FaultPlanExecutor;
import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Simulates a cluster with a store in which more than half of the processes are killed at about the same time. It runs
 * the production protocols for formation and downing, so a new cluster can compete with the survivors.
 */
final class MajorityLossRun {
    private static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final long MAX_PAUSE_NANOS = 10 * SECOND;
    private static final long FAULTS_NANOS = 12 * SECOND;
    private static final Duration LEASE = Duration.ofSeconds(3);
    private static final Duration GUARD = Duration.ofMillis(300);
    private static final Set<FaultKind> FAULT_KINDS = EnumSet.complementOf(EnumSet.of(
            FaultKind.BANDWIDTH,
            FaultKind.CORRUPTION,
            FaultKind.RESET,
            FaultKind.CLOCK,
            FaultKind.DISK_FULL,
            FaultKind.DEAD_CONNECTION,
            FaultKind.PROXY_RESTART));

    private final SplittableRandom random;
    private final DowningWorld world;
    private boolean hasMinorityContinued;

    /** Creates a cluster in which {@code joiners} of the addresses have no node at first. */
    MajorityLossRun(long seed, int addresses, int joiners, Set<DowningRule> disabledRules) {
        this(seed, addresses, joiners, AddressFaults.NONE, disabledRules, EnumSet.noneOf(FormationRule.class));
    }

    MajorityLossRun(
            long seed,
            int addresses,
            int joiners,
            AddressFaults addressFaults,
            Set<DowningRule> disabledRules,
            Set<FormationRule> disabledFormationRules) {
        this.random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 29);
        DowningRunPlan plan = new DowningRunPlan(
                addresses,
                0,
                new DowningSettings(
                        new KeepMajority(""),
                        Duration.ofMillis(random.nextInt(2) * 1_000L),
                        LEASE,
                        GUARD,
                        Duration.ofSeconds(random.nextInt(4) == 0 ? 5 : 20)),
                0.04,
                random.nextLong(SECOND / 2, 5 * SECOND),
                2 * SECOND,
                List.of(),
                false,
                addressFaults,
                new FaultPlan(List.of()),
                2 * FAULTS_NANOS);
        FormationSetup formation = FormationSetup.of(
                new NodeTable(addresses, 1),
                addresses - joiners,
                disabledFormationRules,
                true,
                addressFaults.hasWrongDns());
        this.world = new DowningWorld(seed, plan, disabledRules, formation);
        world.runningNodes().subList(addresses - joiners, addresses).forEach(world::crash);
        world.recordStore.setOutage(0, 0);
    }

    /** Returns whether one of the nodes that were spared was still serving at the end, without having restarted. */
    boolean hasMinorityContinued() {
        return hasMinorityContinued;
    }

    /** Kills random members of a healthy cluster. The others must serve every shard within ten seconds. */
    Optional<String> killMembers(int count) {
        world.recordStore.makeReliable();
        return world.runAndCatchViolation(() -> {
            formCluster();
            List<SimulatedDowningNode> survivors = world.runningNodes();
            killSoon(removeRandom(survivors, count), SECOND / 2);
            requireContinued(survivors);
        });
    }

    /** Starts the joiners and kills them a moment later. The others must serve every shard within ten seconds. */
    Optional<String> killJoiners() {
        world.recordStore.makeReliable();
        return world.runAndCatchViolation(() -> {
            formCluster();
            List<SimulatedDowningNode> survivors = world.runningNodes();
            world.startNodesAtFreeAddresses();
            world.network.runFor(random.nextLong(4 * SECOND));
            List<SimulatedDowningNode> joiners = world.runningNodes();
            joiners.removeAll(survivors);
            killSoon(joiners, SECOND / 10);
            requireContinued(survivors);
        });
    }

    /** Kills all members except one that hosts a shard and is not the coordinator, and restarts them after a delay. */
    Optional<String> killAllButOneHost(Duration restartDelay) {
        world.shards.enablePartialReplication();
        world.recordStore.makeReliable();
        return world.runAndCatchViolation(() -> {
            formCluster();
            // The founder hosts every shard at first. Its restart spreads them.
            world.runningNodes().stream()
                    .filter(node -> node.hostedShardsMask() != 0)
                    .findFirst()
                    .ifPresent(world::terminateAndRestart);
            world.network.runFor(2 * SECOND);
            formCluster();
            List<SimulatedDowningNode> victims = world.runningNodes();
            victims.stream()
                    .filter(node -> node.hostedShardsMask() != 0)
                    .reduce((earlier, later) -> later)
                    .ifPresent(victims::remove);
            killSoon(victims, SECOND / 10);
            world.network.runFor(restartDelay.toNanos());
            world.startNodesAtFreeAddresses();
            world.runUntilRecovered();
        });
    }

    /**
     * Kills a majority amid other faults. Some of the spared nodes are cut off beforehand, often for long enough to be
     * downed while the store is unreachable, so that the record does not show it. Nodes also join, leave and restart.
     */
    Optional<String> killMajorityAmidFaults() {
        return world.runAndCatchViolation(() -> {
            formCluster();
            long startNanos = world.network.nowNanos();
            long killNanos = startNanos + random.nextLong(FAULTS_NANOS - 3 * SECOND);
            List<SimulatedDowningNode> victims = world.runningNodes();
            List<SimulatedDowningNode> spared = removeRandom(victims, random.nextInt(1, (victims.size() + 1) / 2));
            scheduleNetworkFaults(spared, killNanos - startNanos);
            world.startAddressFaults(startNanos + FAULTS_NANOS);
            if (random.nextBoolean()) {
                world.recordStore.setOutage(startNanos, killNanos + random.nextLong(3 * SECOND));
            }
            if (random.nextInt(4) == 0) {
                SimulatedDowningNode leaver = world.runningNodes().get(random.nextInt(victims.size() + spared.size()));
                world.network.scheduleTimer(leaver.name, random.nextLong(killNanos - startNanos + 1), leaver::leave);
            }
            world.network.scheduleAt(startNanos + random.nextLong(FAULTS_NANOS), world::startNodesAtFreeAddresses);
            world.network.runUntil(killNanos);
            killSoon(victims, random.nextInt(4) == 0 ? 3 * SECOND : SECOND / 10);
            world.network.runUntil(startNanos + FAULTS_NANOS);
            world.startNodesAtFreeAddresses();
            world.runUntilRecovered();
            hasMinorityContinued = spared.stream().anyMatch(SimulatedDowningNode::hasLease);
        });
    }

    /**
     * Cuts off one of five members for seconds and a second one briefly, and then kills the other three. They may have
     * fenced the first member in between, while the second missed that decision but kept its lease.
     */
    Optional<String> killMajorityAfterUnseenDecision() {
        world.recordStore.makeReliable();
        return world.runAndCatchViolation(() -> {
            formCluster();
            List<SimulatedDowningNode> victims = world.runningNodes();
            List<String> spared =
                    removeRandom(victims, 2).stream().map(node -> node.name).toList();
            List<String> majority = victims.stream().map(node -> node.name).toList();
            long cutNanos = random.nextLong(4 * SECOND, 7 * SECOND);
            long briefNanos = 3 * SECOND / 2;
            List<Fault> cuts = List.of(
                    new Fault(0, new Effect.Partition(spared.subList(0, 1), majority), cutNanos),
                    new Fault(0, new Effect.Partition(spared.subList(0, 1), spared.subList(1, 2)), cutNanos),
                    new Fault(cutNanos - briefNanos, new Effect.Partition(spared.subList(1, 2), majority), briefNanos));
            FaultPlanExecutor.schedulePlan(new FaultPlan(cuts), world.network, world);
            world.recordStore.setOutage(0, world.network.nowNanos() + cutNanos);
            world.network.runFor(cutNanos - DowningWorld.MILLISECOND);
            victims.forEach(world::crash);
            world.network.runFor(MAX_PAUSE_NANOS);
        });
    }

    /**
     * Cuts off the joiners from the store and from the only contact point, which restarts and replaces their cluster.
     * In half of the runs, it then leaves and starts again. They must never hold a lock again.
     */
    Optional<String> replaceClusterWithoutStore() {
        world.recordStore.makeReliable();
        return world.runAndCatchViolation(() -> {
            world.startNodesAtFreeAddresses();
            formCluster();
            List<SimulatedDowningNode> replaced = world.runningNodes();
            SimulatedDowningNode contact = replaced.remove(0);
            Effect cut = new Effect.Partition(
                    List.of(contact.name),
                    replaced.stream().map(node -> node.name).toList());
            FaultPlanExecutor.schedulePlan(
                    new FaultPlan(List.of(new Fault(0, cut, 70 * SECOND))), world.network, world);
            long nowNanos = world.network.nowNanos();
            world.recordStore.setOutage(nowNanos + random.nextLong(20 * SECOND), nowNanos + 60 * SECOND, ~1L);
            world.terminateAndRestart(contact);
            world.network.runFor(50 * SECOND);
            SimulatedDowningNode founder = world.findNodeAt(0)
                    .filter(SimulatedDowningNode::mayHoldLocks)
                    .orElseThrow();
            if (random.nextBoolean()) {
                founder.leave();
            }
            for (int step = 0; step < 150; step++) {
                world.network.runFor(SECOND / 10);
                if (replaced.stream().anyMatch(SimulatedDowningNode::mayHoldLocks)) {
                    throw new DowningViolationException("a replaced cluster holds locks" + world.runningNodes());
                }
            }
            world.runUntilRecovered();
        });
    }

    private void scheduleNetworkFaults(List<SimulatedDowningNode> spared, long untilKillNanos) {
        List<String> names = IntStream.range(0, world.plan.addressCount())
                .mapToObj(NodeTable::hostName)
                .toList();
        List<Fault> faults = new ArrayList<>();
        if (random.nextInt(3) == 0) {
            faults.addAll(FaultPlan.random(random.nextLong(), names, FAULTS_NANOS, FAULT_KINDS)
                    .faults());
        }
        if (random.nextBoolean()) {
            List<String> near = spared.subList(0, random.nextInt(spared.size()) + 1).stream()
                    .map(node -> node.name)
                    .toList();
            List<String> far = new ArrayList<>(names);
            far.removeAll(near);
            long lengthNanos = untilKillNanos + random.nextLong(2 * SECOND);
            faults.add(new Fault(0, new Effect.Partition(near, far), lengthNanos));
        }
        FaultPlanExecutor.schedulePlan(new FaultPlan(faults), world.network, world);
    }

    private void formCluster() {
        world.runUntilRecovered();
        world.network.runFor(random.nextLong(SECOND));
    }

    private List<SimulatedDowningNode> removeRandom(List<SimulatedDowningNode> nodes, int count) {
        List<SimulatedDowningNode> removed = new ArrayList<>();
        while (removed.size() < count) {
            removed.add(nodes.remove(random.nextInt(nodes.size())));
        }
        return removed;
    }

    /** Kills each node at a random time within the given period, and runs until that period has passed. */
    private void killSoon(List<SimulatedDowningNode> victims, long withinNanos) {
        for (SimulatedDowningNode victim : victims) {
            world.network.scheduleAt(world.network.nowNanos() + random.nextLong(withinNanos), () -> {
                if (!victim.isTerminated()) {
                    world.crash(victim);
                }
            });
        }
        world.network.runFor(withinNanos);
    }

    private void requireContinued(List<SimulatedDowningNode> survivors) {
        long pauseNanos = world.runUntilRecovered();
        if (pauseNanos > MAX_PAUSE_NANOS || !world.runningNodes().equals(survivors)) {
            throw new DowningViolationException("the survivors did not continue; the cluster recovered after "
                    + pauseNanos / 1e9 + " s" + world.runningNodes());
        }
    }
}
