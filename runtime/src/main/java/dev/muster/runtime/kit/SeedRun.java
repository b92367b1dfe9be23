package dev.muster.runtime.kit;

import dev.muster.membership.log.LogSanitizer;
import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.Trace;
import dev.muster.sharding.testkit.simulation.UnfinishedWork;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** One run of an application with one seed: its simulated cluster and the test's invariants. Not thread safe. */
public final class SeedRun implements AutoCloseable {
    private static final SimulatedCluster.Options OPTIONS = new SimulatedCluster.Options(3, false, false);
    private static final int MAX_LISTED_WORK = 20;

    private final long seed;
    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private final Map<String, Runnable> invariants = new LinkedHashMap<>();
    private final BlockedThreadWatchdog watchdog;
    private boolean isCheckingInvariants;
    private boolean hasNotedHeldUpWait;
    private boolean hasRunWithFaults;
    private boolean addsTraceToFailures;
    /** What a subscriber has thrown, until the end of the step reports it. */
    private @Nullable AssertionError subscriberFailure;

    /** Starts a run that skips the faults for which {@code isAllowed} is false. */
    public SeedRun(NodeDeclarations declarations, long seed, Predicate<FaultInjector.Strike> isAllowed) {
        this.seed = seed;
        this.random = new SplittableRandom(seed).split();
        this.cluster = new SimulatedCluster(
                new DeclaredApplication(declarations), seed, new FaultInjector(seed, isAllowed), OPTIONS);
        declarations.entityTypes().forEach(type -> WallClockCalls.report(type, cluster.trace()));
        this.watchdog = new BlockedThreadWatchdog(cluster.scheduler());
        cluster.setAfterStep(this::afterStep);
    }

    /** Starts a run outside an exploration, whose failures therefore have to include the seed and the trace. */
    public static SeedRun standalone(NodeDeclarations declarations, long seed) {
        SeedRun run = new SeedRun(declarations, seed, strike -> true);
        run.addsTraceToFailures = true;
        return run;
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

    /**
     * Checks the use of an object that the test has kept.
     *
     * @param action what the caller does, as a predicate in the past tense
     */
    void requireUsable(String action) {
        // Another thread may swallow the exception, so the run has to fail as well.
        cluster.runOnKitThread(action, () -> {});
        requireOpenCluster();
    }

    /** Returns a stage that belongs to this run, so that waiting for it later cannot run another kit. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callbacks cannot fail.
    <R> CompletionStage<R> bind(CompletionStage<R> reply) {
        CompletableFuture<R> bound = cluster.scheduler().newFuture();
        reply.whenComplete((value, failure) -> {
            if (failure == null) {
                bound.complete(value);
            } else {
                bound.completeExceptionally(failure);
            }
        });
        bound.whenComplete((value, failure) -> {
            if (bound.isCancelled()) {
                reply.toCompletableFuture().cancel(false);
            }
        });
        return bound;
    }

    /** Makes the run fail at the end of the current step, or else when it next runs or closes. */
    void onSubscriberFailed(String source, Throwable thrown) {
        if (subscriberFailure == null) {
            subscriberFailure = failure("A subscriber of " + source + " failed: " + reasonOf(thrown), thrown);
        }
    }

    private void throwIfSubscriberFailed() {
        AssertionError failure = subscriberFailure;
        subscriberFailure = null;
        if (failure != null) {
            throw failure;
        }
    }

    public void addInvariant(String name, Runnable check) {
        requireOpenCluster();
        Objects.requireNonNull(name, "the name of an invariant must not be null");
        Objects.requireNonNull(check, "the check of an invariant must not be null");
        if (invariants.putIfAbsent(name, check) != null) {
            throw new IllegalArgumentException("there are two invariants with the name [" + name + "]");
        }
    }

    private void afterStep() {
        watchdog.throwIfBlocked();
        throwIfSubscriberFailed();
        hasRunWithFaults |= cluster.faults().isEnabled();
        if (!hasNotedHeldUpWait && cluster.scheduler().isAnyWaitHeldUp()) {
            hasNotedHeldUpWait = true;
            cluster.trace()
                    .addNote(
                            Trace.TEST,
                            () -> "holds up a handler that has its reply until a later await ends."
                                    + " A node would not, so a timeout that follows may be caused by the kit");
        }
        isCheckingInvariants = true;
        try {
            invariants.forEach((name, check) -> {
                try {
                    check.run();
                } catch (AssertionError | RuntimeException violation) {
                    throw failure("The invariant [" + name + "] is violated: " + reasonOf(violation), violation);
                }
            });
        } finally {
            isCheckingInvariants = false;
        }
    }

    static String reasonOf(Throwable failure) {
        return failure instanceof AssertionError && failure.getMessage() != null
                ? failure.getMessage().strip()
                : failure.toString();
    }

    private AssertionError failure(String reason, @Nullable Throwable cause) {
        return new AssertionError(
                addsTraceToFailures
                        ? "Seed " + seed + " failed: " + reason + "\n\n" + TraceFormat.toReport(cluster.trace())
                        : reason,
                cause);
    }

    /** Stops the faults and runs until all work has finished, or fails with a list of the work that has not. */
    public void settle() {
        requireOpenCluster().faults().disableAll();
        List<String> left = UnfinishedWork.settle(cluster);
        if (!left.isEmpty()) {
            throw failure("The application did not settle:\n" + list(left), null);
        }
    }

    /** Lists the work that is under way, which may explain a failure. The result is empty if there is none. */
    String describeUnfinishedWork() {
        try {
            return cluster.isClosed() ? "" : list(UnfinishedWork.describe(cluster));
        } catch (RuntimeException unreadable) { // The failure that is being reported matters more.
            return "  (cannot be shown: " + unreadable.getClass().getSimpleName() + ")";
        }
    }

    private static String list(List<String> work) {
        return work.stream()
                        .limit(MAX_LISTED_WORK)
                        .map(item -> "  " + LogSanitizer.sanitize(item))
                        .collect(Collectors.joining("\n"))
                + (work.size() > MAX_LISTED_WORK ? "\n  and " + (work.size() - MAX_LISTED_WORK) + " more" : "");
    }

    /** Returns whether the application has taken a step while faults were enabled. */
    boolean hasRunWithFaults() {
        return hasRunWithFaults;
    }

    /** Returns whether application code has blocked the thread, in which case another run would be just as slow. */
    boolean wasBlocked() {
        return watchdog.hasFired();
    }

    /**
     * Stops the application.
     *
     * @throws AssertionError if another thread has interfered since the last step
     */
    @Override
    public void close() {
        if (cluster.isClosed()) {
            return;
        }
        if (requireOpenCluster().scheduler().isRunning()) {
            throw new IllegalStateException("an ApplicationKit must be closed by the test, not by application code");
        }
        watchdog.close();
        cluster.setAfterStep(this::throwIfSubscriberFailed);
        try {
            cluster.scheduler().runAfterStepAction();
        } finally {
            cluster.close();
        }
    }
}
