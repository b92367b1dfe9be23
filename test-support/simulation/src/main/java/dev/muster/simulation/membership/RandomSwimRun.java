package dev.muster.simulation.membership;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.plan.Shrinking;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.SwimRule;
import dev.muster.membership.swim.SwimSettings;
import dev.muster.simulation.CoverageCounters;
import dev.muster.simulation.FaultPlanExecutor;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * One SWIM simulation with random faults. A cluster forms and runs under faults. After they end, it must converge,
 * detect a crash and readmit the restarted node, each within a time limit. The run depends only on the seed, the size,
 * the duration and the fault plan.
 *
 * <pre>
 *   faults and workload | convergence | quiet rounds | crash and detection | restart and convergence
 * </pre>
 */
final class RandomSwimRun implements FaultPlanExecutor.NodeLifecycleHooks {
    private static final long PROTOCOL_PERIOD_NANOS = SwimCluster.SECOND;
    private static final long STARTUP_NANOS = 10 * SwimCluster.SECOND;

    /**
     * The result of a run.
     *
     * @param seed replays the run, together with {@code nodes}, {@code minutes} and {@code plan}
     * @param nodes the number of nodes
     * @param minutes the length of the fault period in virtual time
     * @param plan the injected faults
     * @param isMild whether the faults were mild, so that no healthy node was allowed to be declared unreachable
     * @param nodeHours the virtual time multiplied by the number of nodes
     * @param events the number of messages and timers handled
     * @param packets the number of messages handled
     * @param traceHash a hash of all events
     * @param convergenceNanos the time from the end of the faults until all nodes agreed
     * @param detectionNanos the time from the crash in the quiet cluster until all other nodes had detected it
     * @param coverage the counts of rare events
     * @param violation the violation and its time, or empty if the run passed
     */
    record Result(
            long seed,
            int nodes,
            int minutes,
            FaultPlan plan,
            boolean isMild,
            double nodeHours,
            long events,
            long packets,
            long traceHash,
            long convergenceNanos,
            long detectionNanos,
            CoverageCounters coverage,
            Optional<String> violation) {
        /** Returns the parameters that replay this run, apart from the fault plan. */
        String describeReplayParameters() {
            return "seed " + seed + ", " + nodes + " nodes, " + minutes + " minutes";
        }
    }

    private final long seed;
    private final int minutes;
    private final int nodeCount;
    private final SwimSettings settings = SwimSettings.lan();
    private final List<String> names;
    private final List<String> contacts;
    private final FaultPlan plan;
    private final boolean isMild;
    private final SwimCluster cluster;
    private final ProtocolConformanceChecker conformanceChecker;
    private final SplittableRandom random;
    private final Map<String, Integer> pauses = new HashMap<>();
    private int restarting;
    private long convergenceNanos;
    private long detectionNanos;

    private RandomSwimRun(long seed, int nodes, int minutes, Optional<FaultPlan> givenPlan, Set<SwimRule> rules) {
        this.seed = seed;
        this.minutes = minutes;
        this.random = createRandom(seed);
        this.names = randomNodeNames(random, nodes);
        this.nodeCount = names.size();
        boolean useMildFaults = random.nextInt(3) == 0;
        FaultPlan randomPlan = useMildFaults
                ? MildFaults.randomPlan(random.nextLong(), names, faultEndNanos())
                : maybeMakeCrashPermanent(FaultPlan.random(
                        random.nextLong(), names, faultEndNanos(), FaultPlanExecutor.RANDOM_FAULT_KINDS));
        this.plan = givenPlan
                .map(other -> FaultPlanExecutor.requireSupported(other.requireNames(names)))
                .orElse(randomPlan);
        this.isMild = MildFaults.mustCauseNoFalsePositives(plan, nodeCount);
        int contactCount = random.nextBoolean() ? Math.min(nodeCount, 8) : Math.min(nodeCount, 2);
        this.contacts = names.subList(0, contactCount);
        this.cluster = random.nextBoolean()
                ? SwimCluster.createFormed(seed, nodeCount, settings, rules)
                : new SwimCluster(seed, settings, rules);
        cluster.maxClockSkewMillis = random.nextInt(3) == 0 ? 60_000 : 0;
        this.conformanceChecker = new ProtocolConformanceChecker(cluster, settings, nodeCount);
        cluster.invariants.conformanceChecker = conformanceChecker;
        cluster.invariants.forbidsFalsePositives = isMild;
        cluster.invariants.expulsionListener = this::restartExpelledNode;
        cluster.addObserver(conformanceChecker);
    }

    /** Runs with all SWIM rules enabled; see {@link #run(long, int, int, Optional, Set)}. */
    static Result run(long seed, int nodes, int minutes, Optional<FaultPlan> plan) {
        return run(seed, nodes, minutes, plan, EnumSet.allOf(SwimRule.class));
    }

    /**
     * Runs the simulation: faults, convergence, and then the crash and restart of one node. Stops at the first violated
     * invariant.
     *
     * @param nodes at least 2, or 0 for a random number
     * @param minutes the length of the fault period, at least 1
     * @param plan the faults to inject, or empty for random faults
     * @throws IllegalArgumentException if the plan names an unknown node or contains a fault that cannot be simulated
     */
    static Result run(long seed, int nodes, int minutes, Optional<FaultPlan> plan, Set<SwimRule> rules) {
        if (nodes == 1 || nodes < 0 || minutes < 1) {
            throw new IllegalArgumentException("a run must have at least 2 nodes and 1 minute, was given " + nodes
                    + " nodes and " + minutes + " minutes");
        }
        return new RandomSwimRun(seed, nodes, minutes, plan, rules).execute();
    }

    /**
     * Returns the names of the nodes in the run of {@code seed}. If {@code nodes} is 0, the seed determines their
     * number.
     */
    static List<String> nodeNames(long seed, int nodes) {
        return randomNodeNames(createRandom(seed), nodes);
    }

    private static SplittableRandom createRandom(long seed) {
        return new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 1);
    }

    private static List<String> randomNodeNames(SplittableRandom random, int nodes) {
        int drawn = random.nextInt(12) == 0 ? random.nextInt(20, 41) : random.nextInt(2, 10);
        return IntStream.range(0, nodes == 0 ? drawn : nodes)
                .mapToObj(SwimCluster::hostName)
                .toList();
    }

    /** Returns the smallest fault plan found with which the failed run still violates an invariant. */
    static Shrinking.Result minimizeFailingFaultPlan(Result failed, int maxAttempts) {
        return Shrinking.of(
                failed.plan(),
                plan -> run(failed.seed(), failed.nodes(), failed.minutes(), Optional.of(plan))
                        .violation()
                        .isPresent(),
                maxAttempts);
    }

    private Result execute() {
        Optional<String> violation = Optional.empty();
        try {
            runFaultRecoveryAndCrashPhases();
        } catch (InvariantViolationException exception) {
            violation = Optional.of(formatVirtualTimePrefix() + exception.getMessage());
        } catch (RuntimeException | AssertionError failure) {
            violation = Optional.of(formatVirtualTimePrefix() + "unexpected exception: " + failure);
        }
        CoverageCounters coverage = CoverageCounters.of(SwimCluster.COVERAGE_EVENTS);
        cluster.countRareEventsThatOccurred(coverage);
        double hours = nodeCount * (cluster.network.nowNanos() / 3_600e9);
        return new Result(
                seed,
                nodeCount,
                minutes,
                plan,
                isMild,
                hours,
                cluster.network.handledMessageAndTimerCount(),
                cluster.network.deliveredCount(),
                cluster.network.traceHash(),
                convergenceNanos,
                detectionNanos,
                coverage,
                violation);
    }

    private String formatVirtualTimePrefix() {
        return cluster.network.nowNanos() / 1e9 + " s: ";
    }

    private void runFaultRecoveryAndCrashPhases() {
        startNodes();
        FaultPlanExecutor.schedulePlan(plan, cluster.network, this);
        new MembershipWorkload(cluster, names.subList(Math.min(nodeCount, contacts.size()), nodeCount))
                .scheduleRandomMembershipChanges(STARTUP_NANOS, faultEndNanos());
        cluster.network.runUntil(Math.max(faultEndNanos(), plan.endNanos()));
        convergenceNanos = runUntilConverged("after the faults");
        cluster.network.runFor(MembershipWorkload.MAX_PROPAGATION_NANOS);
        runUntilConverged("after the last decision");
        awaitHealthRecoveryAndCheckProbeOrder();
        detectionNanos = measureCrashDetectionNanosAndRestart();
    }

    private long faultEndNanos() {
        return minutes * 60L * SwimCluster.SECOND;
    }

    /** Randomly makes at most one crash permanent, in clusters of more than three nodes. */
    private FaultPlan maybeMakeCrashPermanent(FaultPlan drawn) {
        List<Fault> faults = new ArrayList<>(drawn.faults());
        for (int at = 0; at < faults.size(); at++) {
            boolean isCrash = faults.get(at).effect() instanceof Effect.Crash;
            if (isCrash && nodeCount > 3 && random.nextInt(3) == 0) {
                faults.set(at, faults.get(at).lasting(Fault.FOREVER));
                break;
            }
        }
        return new FaultPlan(faults);
    }

    private void startNodes() {
        if (cluster.hostNames().isEmpty()) {
            for (String name : names) {
                cluster.network.scheduleAt(random.nextLong(STARTUP_NANOS), () -> restart(name));
            }
        } else if (random.nextBoolean()) {
            names.forEach(name -> cluster.setContactPoints(name, contacts));
        }
    }

    // ---- faults

    @Override
    public void restart(String name) {
        cluster.start(name);
        cluster.setContactPoints(name, contacts);
    }

    @Override
    public void updateNodeStateAfterFaultStart(Fault fault) {
        if (fault.effect() instanceof Effect.Crash crash && cluster.hostNames().contains(crash.name())) {
            cluster.node(crash.name()).isRunning = false;
        } else if (fault.effect() instanceof Effect.Pause pause) {
            pauses.merge(pause.name(), 1, Integer::sum);
            cluster.invariants.exemptHosts.add(pause.name());
        }
    }

    @Override
    public void updateNodeStateAfterFaultEnd(Fault fault) {
        if (fault.effect() instanceof Effect.Pause pause) {
            cluster.network.scheduleAt(cluster.network.nowNanos() + MildFaults.RECOVERY_NANOS, () -> {
                if (pauses.merge(pause.name(), -1, Integer::sum) == 0) {
                    cluster.invariants.exemptHosts.remove(pause.name());
                }
            });
        }
    }

    /** Stops a node that has learned of its removal, and then starts a new one at its address. */
    private void restartExpelledNode(SwimNode expelled) {
        long now = cluster.network.nowNanos();
        restarting++;
        cluster.network.scheduleAt(now + SwimCluster.SECOND, () -> {
            if (expelled.isRunning) {
                cluster.crash(expelled.name);
            }
        });
        cluster.network.scheduleAt(now + 2 * SwimCluster.SECOND, () -> {
            restarting--;
            if (!cluster.node(expelled.name).isRunning) {
                restart(expelled.name);
            }
        });
    }

    // ---- after the faults

    private long protocolPeriodsToNanos(double periods) {
        return (long) (periods * PROTOCOL_PERIOD_NANOS);
    }

    /**
     * Returns the time that a node's Lifeguard local health score needs to recover from its worst value. Each
     * successful probe improves it by one, and probes get shorter as it improves: nine protocol periods, then eight,
     * and so on. The probe in progress adds nine more.
     */
    private long maxHealthRecoveryNanos() {
        return protocolPeriodsToNanos(9 + 9 * 10 / 2.0);
    }

    private long maxSuspicionNanos() {
        return (long)
                (settings.suspicion().least().toNanos() * settings.suspicion().factor());
    }

    /** Returns twice the time for which a node retransmits an update, to cover a suspicion and its refutation. */
    private long maxDisseminationNanos() {
        double sends = Math.ceil(settings.gossip().retransmits() * Math.ceil(Math.log(nodeCount + 1.0)));
        return (long) (2 * sends * settings.gossip().interval().toNanos());
    }

    /**
     * Returns the time within which all nodes must agree on the membership after the faults. It is the sum of the
     * worst-case times for Lifeguard's local health score to recover, for unreachable nodes to be probed again (every
     * eighth pass over the member list), for a suspicion to expire, for two anti-entropy exchanges, and for gossip to
     * spread the result.
     */
    private long maxConvergenceNanos() {
        return maxHealthRecoveryNanos()
                + protocolPeriodsToNanos(8.0 * (nodeCount - 1))
                + maxSuspicionNanos()
                + 2 * settings.exchange().interval().toNanos()
                + maxDisseminationNanos();
    }

    /**
     * Returns the time within which all nodes must detect a crash when there are no other faults. It covers the wait
     * for the crashed node's next probe (SWIM section 4.3), that probe, the probes with which other nodes confirm the
     * suspicion, the minimum suspicion timeout, and dissemination.
     */
    private long maxDetectionNanos() {
        return protocolPeriodsToNanos(2.0 * nodeCount - 1 + 2)
                + settings.suspicion().least().toNanos()
                + maxDisseminationNanos();
    }

    private long runUntilConverged(String phase) {
        long startNanos = cluster.network.nowNanos();
        long limitNanos = maxConvergenceNanos();
        while (!isFullyConverged()) {
            long elapsedNanos = cluster.network.nowNanos() - startNanos;
            SwimInvariants.require(
                    elapsedNanos < limitNanos,
                    () -> phase + ", no convergence within " + limitNanos / 1e9 + " s: " + cluster.describeViews());
            cluster.network.runFor(100 * SwimCluster.MILLISECOND);
        }
        return cluster.network.nowNanos() - startNanos;
    }

    private boolean isFullyConverged() {
        List<SwimNode> running = cluster.runningNodes();
        return restarting == 0
                && cluster.isConverged()
                && running.stream()
                        .allMatch(node ->
                                node.swim.digest() == running.get(0).swim.digest());
    }

    /**
     * Runs without faults until every node's Lifeguard local health score is back to 0. In a random half of the runs
     * with 3 to 9 nodes, it then checks that the nodes reshuffle the order in which they probe their peers.
     */
    private void awaitHealthRecoveryAndCheckProbeOrder() {
        int running = cluster.runningNodes().size();
        long deadline = cluster.network.nowNanos()
                + maxHealthRecoveryNanos()
                + protocolPeriodsToNanos(9.0 * (nodeCount - running));
        while (running > 1 && cluster.runningNodes().stream().anyMatch(node -> node.swim.localHealth() > 0)) {
            SwimInvariants.require(cluster.network.nowNanos() < deadline, () -> "local health did not recover in time");
            cluster.network.runFor(100 * SwimCluster.MILLISECOND);
        }
        if (running < 3 || running > 9 || random.nextInt(2) == 0) {
            return;
        }
        conformanceChecker.clearRecordedProbeTargets();
        cluster.network.runFor(protocolPeriodsToNanos(3.0 * (running - 1)));
        conformanceChecker.checkProbeOrderIsFairAndShuffled(cluster.runningNodes());
    }

    /**
     * Crashes one node in the quiet cluster, checks that all others detect it in time without false positives, and
     * restarts it. Returns the detection time in nanoseconds. Returns 0 without a crash if fewer than three nodes are
     * running, because a node that is left alone suspects no other node.
     */
    private long measureCrashDetectionNanosAndRestart() {
        List<SwimNode> running = cluster.runningNodes();
        if (running.size() < 3) {
            return 0;
        }
        SwimNode victim = running.get(random.nextInt(running.size()));
        long startNanos = cluster.network.nowNanos();
        cluster.invariants.forbidsFalsePositives = true;
        cluster.invariants.exemptHosts.clear();
        conformanceChecker.isNetworkHealthy = true;
        cluster.crash(victim.name);
        while (!isDetectedByAll(victim)) {
            long elapsedNanos = cluster.network.nowNanos() - startNanos;
            SwimInvariants.require(
                    elapsedNanos < maxDetectionNanos(),
                    () -> "the crash of " + victim + " was not detected within " + maxDetectionNanos() / 1e9 + " s: "
                            + cluster.describeViews());
            cluster.network.runFor(100 * SwimCluster.MILLISECOND);
        }
        long elapsedNanos = cluster.network.nowNanos() - startNanos;
        conformanceChecker.isNetworkHealthy = false;
        restart(victim.name);
        runUntilConverged("after a restart");
        return elapsedNanos;
    }

    private boolean isDetectedByAll(SwimNode victim) {
        return cluster.runningNodes().stream()
                .allMatch(node -> node.statusOf(victim.id)
                        .map(status -> status == Status.UNREACHABLE || status.isFinal())
                        .orElse(true));
    }
}
