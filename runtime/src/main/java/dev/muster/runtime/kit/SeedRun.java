package dev.muster.runtime.kit;

import dev.muster.membership.log.LogSanitizer;
import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.sharding.simulation.FaultInjector;
import dev.muster.sharding.simulation.SimulatedCluster;
import dev.muster.sharding.simulation.UnfinishedWork;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** One run of an application with one seed: its simulated cluster and the test's invariants. Not thread safe. */
public final class SeedRun implements AutoCloseable {
    private static final SimulatedCluster.Options OPTIONS = new SimulatedCluster.Options(3, false, false);
    private static final int MAX_LISTED_WORK = 20;

    private final long seed;
    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private final Map<String, Runnable> invariants = new LinkedHashMap<>();
    private boolean isCheckingInvariants;

    /** Starts a run that skips the faults for which {@code isAllowed} is false. */
    public SeedRun(NodeDeclarations declarations, long seed, Predicate<FaultInjector.Strike> isAllowed) {
        this.seed = seed;
        this.random = new SplittableRandom(seed).split();
        this.cluster = new SimulatedCluster(
                new DeclaredApplication(declarations), seed, new FaultInjector(seed, isAllowed), OPTIONS);
        cluster.setAfterStep(this::checkInvariants);
    }

    public long seed() {
        return seed;
    }

    public RandomGenerator random() {
        return random;
    }

    /** Returns the cluster for reading, which is also allowed in an invariant and after the run. */
    public SimulatedCluster cluster() {
        return cluster;
    }

    /** Returns the cluster for an operation that changes it. */
    public SimulatedCluster requireOpenCluster() {
        if (cluster.isClosed()) {
            throw new IllegalStateException("this ApplicationKit is closed");
        }
        if (!cluster.isKitThread()) {
            throw new IllegalStateException("an ApplicationKit may be used only by the thread that created it");
        }
        if (isCheckingInvariants) {
            throw new IllegalStateException(
                    "an invariant must not change the application; read it with state(...) or events(...)");
        }
        return cluster;
    }

    public void addInvariant(String name, Runnable check) {
        if (invariants.putIfAbsent(name, check) != null) {
            throw new IllegalArgumentException("there are two invariants with the name [" + name + "]");
        }
    }

    private void checkInvariants() {
        isCheckingInvariants = true;
        try {
            invariants.forEach((name, check) -> {
                try {
                    check.run();
                } catch (AssertionError | RuntimeException violation) {
                    throw new AssertionError(
                            "The invariant [" + name + "] is violated: " + violation.getMessage(), violation);
                }
            });
        } finally {
            isCheckingInvariants = false;
        }
    }

    /** Stops the faults and runs until all work has finished, or fails with a list of the work that has not. */
    public void settle() {
        requireOpenCluster().faults().disableAll();
        List<String> left = UnfinishedWork.settle(cluster);
        if (!left.isEmpty()) {
            throw new AssertionError("The application did not settle:\n"
                    + left.stream()
                            .limit(MAX_LISTED_WORK)
                            .map(work -> "  " + LogSanitizer.sanitize(work))
                            .collect(Collectors.joining("\n"))
                    + (left.size() > MAX_LISTED_WORK ? "\n  and " + (left.size() - MAX_LISTED_WORK) + " more" : ""));
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
