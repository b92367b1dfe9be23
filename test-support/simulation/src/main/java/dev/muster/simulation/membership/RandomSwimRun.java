package dev.muster.simulation.membership;

import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.Shrinking;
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
 * One random run: a cluster that forms and works under faults, and then, when these have ended, has to come to rest, to
 * find a crash and to take the crashed node back, each within a bound. Everything depends on the seed, the size, the
 * length and the plan alone.
 *
 * <pre>
 *   faults and workload | all converge | quiet rounds | one crashes, all find it | it restarts, all converge
 * </pre>
 */
final class RandomSwimRun implements FaultPlanExecutor.NodeLifecycleHooks {
    private static final long PROTOCOL_PERIOD_NANOS = SwimCluster.SECOND;
    private static final long STARTUP_NANOS = 10 * SwimCluster.SECOND;

    /**
     * What came of a run.
     *
     * @param seed replays it, with the next three
     * @param nodes how many there were
     * @param minutes how long faults could happen, in virtual time
     * @param plan which did
     * @param isMild whether nobody who was well could be declared unreachable
     * @param nodeHours virtual time of all nodes together
     * @param events messages handled and timers fired
     * @param packets messages handled
     * @param traceHash over all that happened
     * @param convergenceNanos from the end of the faults until all believed the same
     * @param detectionNanos from the crash in a quiet cluster until all others had found it
     * @param coverage which rare things happened
     * @param violation what was broken, and when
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
        /** What replays it, beside the plan. */
        String describe() {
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
        this.isMild = MildFaults.isMildPlan(plan, nodeCount);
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

    /** Runs with all rules; see {@link #run(long, int, int, Optional, Set)}. */
    static Result run(long seed, int nodes, int minutes, Optional<FaultPlan> plan) {
        return run(seed, nodes, minutes, plan, EnumSet.allOf(SwimRule.class));
    }

    /**
     * Runs to the end or to the first violation.
     *
     * @param nodes at least 2, or 0 to draw it
     * @param minutes at least 1
     * @param plan empty to draw it
     * @throws IllegalArgumentException if the plan names a node that there is not, or wants what cannot be simulated
     */
    static Result run(long seed, int nodes, int minutes, Optional<FaultPlan> plan, Set<SwimRule> rules) {
        if (nodes == 1 || nodes < 0 || minutes < 1) {
            throw new IllegalArgumentException("a run must have at least 2 nodes and 1 minute, was given " + nodes
                    + " nodes and " + minutes + " minutes");
        }
        return new RandomSwimRun(seed, nodes, minutes, plan, rules).execute();
    }

    /** The names of the nodes in the run of {@code seed}; their number as in {@link #run(long, int, int, Optional, Set)}. */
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

    /** The smallest plan found under which the run of {@code failed} still breaks something. */
    static Shrinking.Result shrink(Result failed, int maxAttempts) {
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
            runPhases();
        } catch (InvariantViolationException exception) {
            violation = Optional.of(timePrefix() + exception.getMessage());
        } catch (RuntimeException | AssertionError failure) {
            violation = Optional.of(timePrefix() + "unexpected exception: " + failure);
        }
        CoverageCounters coverage = CoverageCounters.of(SwimCluster.COVERAGE_EVENTS);
        cluster.recordCoverage(coverage);
        double hours = nodeCount * (cluster.network.nowNanos() / 3_600e9);
        return new Result(
                seed,
                nodeCount,
                minutes,
                plan,
                isMild,
                hours,
                cluster.network.handledCount(),
                cluster.network.deliveredCount(),
                cluster.network.traceHash(),
                convergenceNanos,
                detectionNanos,
                coverage,
                violation);
    }

    private String timePrefix() {
        return cluster.network.nowNanos() / 1e9 + " s: ";
    }

    private void runPhases() {
        startNodes();
        FaultPlanExecutor.schedulePlan(plan, cluster.network, this);
        new MembershipWorkload(cluster, names.subList(Math.min(nodeCount, contacts.size()), nodeCount))
                .schedule(STARTUP_NANOS, faultEndNanos());
        cluster.network.runUntil(Math.max(faultEndNanos(), plan.endNanos()));
        convergenceNanos = runUntilConverged("after the faults");
        cluster.network.runFor(MembershipWorkload.MAX_PROPAGATION_NANOS);
        runUntilConverged("after the last decision");
        runQuietPhase();
        detectionNanos = crashAndRestartOneNode();
    }

    private long faultEndNanos() {
        return minutes * 60L * SwimCluster.SECOND;
    }

    /** Lets one crash last for ever. */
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
        if (cluster.names().isEmpty()) {
            for (String name : names) {
                cluster.network.scheduleAt(random.nextLong(STARTUP_NANOS), () -> restart(name));
            }
        } else if (random.nextBoolean()) {
            names.forEach(name -> cluster.join(name, contacts));
        }
    }

    // ---- faults

    @Override
    public void restart(String name) {
        cluster.start(name);
        cluster.join(name, contacts);
    }

    @Override
    public void onFaultStarted(Fault fault) {
        if (fault.effect() instanceof Effect.Crash crash && cluster.names().contains(crash.name())) {
            cluster.node(crash.name()).isRunning = false;
        } else if (fault.effect() instanceof Effect.Pause pause) {
            pauses.merge(pause.name(), 1, Integer::sum);
            cluster.invariants.exemptHosts.add(pause.name());
        }
    }

    @Override
    public void onFaultEnded(Fault fault) {
        if (fault.effect() instanceof Effect.Pause pause) {
            cluster.network.scheduleAt(cluster.network.nowNanos() + MildFaults.RECOVERY_NANOS, () -> {
                if (pauses.merge(pause.name(), -1, Integer::sum) == 0) {
                    cluster.invariants.exemptHosts.remove(pause.name());
                }
            });
        }
    }

    /** A run that hears that it is out stops, and its node starts again. */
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

    private long periodsNanos(double periods) {
        return (long) (periods * PROTOCOL_PERIOD_NANOS);
    }

    /** The probe under way, and then nine periods and one less each time until the worst local health is the best. */
    private long maxHealthRecoveryNanos() {
        return periodsNanos(9 + 9 * 10 / 2.0);
    }

    private long maxSuspicionNanos() {
        return (long)
                (settings.suspicion().least().toNanos() * settings.suspicion().factor());
    }

    /** As long as one node passes a piece of news on, twice: for an accusation and its refutation. */
    private long maxDisseminationNanos() {
        double sends = Math.ceil(settings.gossip().retransmits() * Math.ceil(Math.log(nodeCount + 1.0)));
        return (long) (2 * sends * settings.gossip().interval().toNanos());
    }

    /**
     * The bound on convergence: local health recovers, unreachable nodes are probed in every eighth round, a suspicion that
     * is left ends, two exchanges find what gossip missed, and that spreads.
     */
    private long maxConvergenceNanos() {
        return maxHealthRecoveryNanos()
                + periodsNanos(8.0 * (nodeCount - 1))
                + maxSuspicionNanos()
                + 2 * settings.exchange().interval().toNanos()
                + maxDisseminationNanos();
    }

    /**
     * The bound on detection in a quiet cluster: the target's next turn (SWIM section 4.3), the verdict, the witnesses'
     * verdict, the least suspicion and the news of it.
     */
    private long maxDetectionNanos() {
        return periodsNanos(2.0 * nodeCount - 1 + 2)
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

    /** Quiet rounds: all trust their timing again, and probes go round in ever new orders. */
    private void runQuietPhase() {
        int running = cluster.runningNodes().size();
        long deadline =
                cluster.network.nowNanos() + maxHealthRecoveryNanos() + periodsNanos(9.0 * (nodeCount - running));
        while (running > 1 && cluster.runningNodes().stream().anyMatch(node -> node.swim.localHealth() > 0)) {
            SwimInvariants.require(cluster.network.nowNanos() < deadline, () -> "local health did not recover in time");
            cluster.network.runFor(100 * SwimCluster.MILLISECOND);
        }
        if (running < 3 || running > 9 || random.nextInt(2) == 0) {
            return;
        }
        conformanceChecker.resetProbeOrder();
        cluster.network.runFor(periodsNanos(3.0 * (running - 1)));
        conformanceChecker.checkProbeOrder(cluster.runningNodes());
    }

    /** One crashes in the quiet cluster; all others find it in time and accuse nobody else. Who is left alone accuses nobody. */
    private long crashAndRestartOneNode() {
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
