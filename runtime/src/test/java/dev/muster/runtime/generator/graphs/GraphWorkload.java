package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.Graph.Shape;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Plan;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Root;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.saga.AwaitedInput;
import dev.muster.sharding.saga.FanOutState;
import dev.muster.sharding.simulation.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Drives generated workflows through three phases: starts, signals and operator requests under faults and with a
 * release in the middle; a period without faults, after which each run must have finished or be listed as stuck; and
 * the repair, after which each must finish.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Any request may be rejected or lost; the ledger sees what happens.
final class GraphWorkload {
    private static final Duration MAX_TIME_TO_FINISH = Duration.ofHours(12);
    private static final List<Integer> DELAYS_MILLIS = List.of(0, 5, 20, 50, 200, 1000, 3000, 20_000, 65_000);

    private final ApplicationKit app;
    private final SimulatedCluster cluster;
    private final Ledger ledger;
    private final CommitWatcher watcher;
    private final Releases releases;
    private final Dice dice;
    private final List<SentSignal> signals = new ArrayList<>();
    private final Set<String> erasedIds = new HashSet<>();
    private int startCount;

    /** The releases of the application, and the one that is running. */
    record Releases(Function<Release, Node.Builder> builders, Supplier<Release> running, boolean hasLargePlan) {}

    GraphWorkload(ApplicationKit app, SimulatedCluster cluster, Ledger ledger, Releases releases) {
        this.app = app;
        this.cluster = cluster;
        this.ledger = ledger;
        this.releases = releases;
        this.watcher = new CommitWatcher(ledger, cluster, releases.running());
        this.dice = ledger.dice("workload");
    }

    void run() {
        app.invariant("ledger", () -> {
            watcher.poll();
            ledger.throwIfViolated();
        });
        runWithFaults();
        Instant faultsEnded = app.now();
        runUntilEach(this::isHeldUp, false);
        unfinishedRuns().forEach(run -> requireListedIfStuck(run, faultsEnded));
        operateStuckRuns();

        ledger.repair();
        if (IntStream.range(0, GraphWorkflow.TYPES.size())
                .anyMatch(level -> ledger.graphOf(level).change() == Graph.Change.REMOVE)) {
            app.switchTo(releases.builders().apply(Release.RESTORED));
        }
        runUntilEach(run -> false, dice.chance(0.7));
        app.advance(Duration.ofSeconds(71)); // A late call may still be on its way.
        app.settle();
        checkOutcomes();
    }

    private void runWithFaults() {
        app.nextRelease(releases.builders().apply(Release.NEXT));
        app.injectFaults();
        if (dice.chance(0.4)) {
            signalAnyStep(0, "a", null);
        }
        start("a");
        double operatorRate = dice.pick(List.of(0.0, 0.15, 0.5));
        int count = dice.between(3, 14);
        int releaseAt = dice.between(0, count / 2);
        for (int index = 0; index < count; index++) {
            app.advance(
                    Duration.ofMillis(dice.pick(DELAYS_MILLIS.subList(0, Math.min(5 + index, DELAYS_MILLIS.size())))));
            boolean isReleaseDue = index >= releaseAt && (!unfinishedRuns().isEmpty() || index == count - 1);
            if (isReleaseDue && releases.running().get() == Release.FIRST) {
                app.switchTo(releases.builders().apply(Release.NEXT));
            }
            performRandomOperation(operatorRate);
        }
        app.advance(Duration.ofMillis(dice.pick(DELAYS_MILLIS)));
        app.stopFaults();
    }

    private void performRandomOperation(double operatorRate) {
        List<Run> unfinished = unfinishedRuns();
        Run latest = watcher.findRun("a");
        if (latest == null || latest.isErased) {
            start("a");
        } else if (unfinished.isEmpty() || dice.chance(0.05)) {
            erasedIds.add("a");
            send(0, "a", Workflow.<Root, Plan>forget());
        } else if (dice.chance(operatorRate)) {
            List<Run> stuck = unfinished.stream().filter(this::isStuck).toList();
            operate(dice.pick(stuck.isEmpty() ? unfinished : stuck));
        } else {
            Run run = dice.pick(unfinished);
            if (dice.chance(0.5) || !signalCurrentStep(run)) {
                signalAnyStep(run.level, run.id, run);
            }
        }
    }

    private void operateStuckRuns() {
        for (int left = dice.between(0, 4); left > 0; left--) {
            List<Run> stuck = unfinishedRuns().stream().filter(this::isStuck).toList();
            if (!stuck.isEmpty()) {
                operate(dice.pick(stuck));
                app.advance(Duration.ofMillis(dice.pick(DELAYS_MILLIS)));
            }
        }
    }

    private void start(String id) {
        List<String> lines = releases.hasLargePlan() ? Collections.nCopies(100, "line ".repeat(40)) : List.of();
        send(0, id, Workflow.<Root, Plan>start(new Plan("run" + startCount++, 0, 0, -1, lines)));
    }

    private void operate(Run run) {
        String step = run.progress().step();
        FanOutState fanOut = run.state.activeFanOut();
        String path = fanOut == null || dice.chance(0.4)
                ? step
                : dice.pick(fanOut.active()).progress().step();
        Step declared = run.graph.find(step);
        int choice = dice.between(0, 5);
        if (choice == 0) {
            countOnReply(send(run, Workflow.<Root, Plan>retry()), GraphPath.OPERATOR_RETRIED);
        } else if (choice <= 2) {
            run.isUndoRequested = true;
            countOnReply(send(run, Workflow.<Root, Plan>undo("planned")), GraphPath.OPERATOR_UNDID);
        } else if (choice == 3) {
            run.waivedSteps.add(step);
            countOnReply(
                    send(run, Workflow.<Root, Plan>undoAssumingNoEffect(path, "planned")),
                    GraphPath.OPERATOR_ASSUMED_NO_EFFECT);
        } else if (declared == null || declared.shape != Shape.COUNTER) { // The ledger relies on the counters.
            run.skippedSteps.add(step);
            countOnReply(
                    send(run, Workflow.<Root, Plan>skip(path)),
                    path.equals(step) ? GraphPath.OPERATOR_SKIPPED_STEP : GraphPath.OPERATOR_SKIPPED_BRANCH);
        }
    }

    private List<Step> declaredSteps(Graph graph) {
        return graph.stepsOf(releases.running().get());
    }

    private void signalAnyStep(int level, String id, Run run) {
        List<Integer> types = declaredSteps(ledger.graphOf(level)).stream()
                .flatMap(step -> step.signals.keySet().stream())
                .toList();
        if (!types.isEmpty()) {
            signal(level, id, dice.pick(types), run);
        }
    }

    private boolean signalCurrentStep(Run run) {
        Step step = run.graph.find(run.progress().step());
        if (run.progress().awaited() != AwaitedInput.VALUE || isStuck(run)) {
            return false;
        }
        signal(run.level, run.id, dice.pick(List.copyOf(step.signals.keySet())), run);
        return true;
    }

    @SuppressWarnings("unchecked") // The signal is a request to the workflow of its level.
    private void signal(int level, String id, int type, Run run) {
        Step current = run == null ? null : run.graph.find(run.progress().step());
        SentSignal signal = new SentSignal(id, type, run, current == null || !current.signals.containsKey(type));
        signals.add(signal);
        send(level, id, (Request<Root, Void>) Signal.of(level, type, signals.size() - 1))
                .whenComplete((done, failure) -> {
                    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                    signal.isAcknowledged = failure == null;
                    signal.isRejected = cause instanceof RequestRejected;
                    ledger.countIf(signal.isRejected, GraphPath.SIGNAL_REJECTED);
                });
    }

    private <R> CompletionStage<R> send(Run run, Request<Root, R> request) {
        return send(run.level, run.id, request);
    }

    @SuppressWarnings("unchecked") // All levels accept the same requests.
    private <R> CompletionStage<R> send(int level, String id, Request<Root, R> request) {
        return app.entity((Class<Root>) GraphWorkflow.TYPES.get(level), id).ask(request);
    }

    private void countOnReply(CompletionStage<?> reply, GraphPath path) {
        reply.thenRun(() -> ledger.count(path));
    }

    private List<Run> unfinishedRuns() {
        return ledger.runs().stream().filter(Run::isUnfinished).toList();
    }

    private boolean isAtRemovedStep(Run run) {
        return run.isUnfinished()
                && declaredSteps(run.graph).stream()
                        .noneMatch(step -> step.name.equals(run.progress().step()));
    }

    private boolean isStuck(Run run) {
        return run.progress().isStuck() || isAtRemovedStep(run);
    }

    /** Returns whether a run is stuck, or is waiting for a child that is held up. */
    private boolean isHeldUp(Run run) {
        return isStuck(run)
                || run.operations.stream()
                        .anyMatch(operation -> operation.child != null
                                && operation.step.name.equals(run.progress().step())
                                && operation.child.isUnfinished()
                                && isHeldUp(operation.child));
    }

    /** Sends the signals that runs are waiting for, until each unfinished run meets a condition. */
    private void runUntilEach(Predicate<Run> condition, boolean retriesStuckRuns) {
        Instant deadline = app.now().plus(MAX_TIME_TO_FINISH);
        app.advance(Duration.ofSeconds(40));
        for (long pauseMillis = 500;
                !unfinishedRuns().stream().allMatch(condition);
                pauseMillis = Math.min(pauseMillis * 5 / 4, 600_000)) {
            if (app.now().isAfter(deadline)) {
                throw new AssertionError("Every run must finish or become stuck: " + unfinishedRuns());
            }
            for (Run run : unfinishedRuns()) {
                if (run.progress().awaited() == AwaitedInput.VALUE && !isStuck(run)) {
                    requireNoSignalLost(run);
                    signalCurrentStep(run);
                } else if (retriesStuckRuns && isStuck(run)) {
                    countOnReply(send(run, Workflow.<Root, Plan>retry()), GraphPath.OPERATOR_RETRIED);
                }
            }
            app.advance(Duration.ofMillis(pauseMillis));
        }
    }

    /** A run must not wait for a signal that it has acknowledged, unless another visit may have used that up. */
    private void requireNoSignalLost(Run run) {
        Step step = run.graph.find(run.progress().step());
        if (step.isInLoop || step.isRetriedByDetour || erasedIds.contains(run.id) || run.mayBeRerouted()) {
            return;
        }
        for (SentSignal signal : signals) {
            if (signal.isAcknowledged && signal.workflowId.equals(run.id) && step.signals.containsKey(signal.type)) {
                ledger.require(
                        run.graph.steps().stream()
                                .anyMatch(other -> !other.equals(step)
                                        && !Collections.disjoint(other.signals.keySet(), step.signals.keySet())),
                        "An acknowledged signal must not be lost",
                        signal,
                        run);
            }
        }
    }

    /** The list is in memory, so a run whose node has crashed is listed again only when it is next activated. */
    private void requireListedIfStuck(Run run, Instant faultsEnded) {
        Instant lastWrite = run.lastWrite;
        if (!isStuck(run)) {
            return;
        }
        if (lastWrite.isBefore(faultsEnded.plusSeconds(30))) {
            WorkflowStatus status = app.await(send(run, Workflow.<Root, Plan>status()));
            ledger.require(
                    status.phase() == WorkflowStatus.Phase.STUCK || !run.lastWrite.equals(lastWrite),
                    "The status must show that a run is stuck",
                    run);
        }
        app.advance(Duration.ofMillis(100));
        if (run.lastWrite.equals(lastWrite)) {
            String type = cluster.testNode()
                    .typeContextOf(GraphWorkflow.TYPES.get(run.level))
                    .typeName();
            ledger.require(
                    cluster.runningNodes().stream()
                            .anyMatch(node -> node.stuckWorkflows()
                                    .findByType(type, app.now())
                                    .containsKey(run.id)),
                    "A stuck run must be listed",
                    run);
            ledger.count(GraphPath.LISTED_AS_STUCK);
            ledger.countIf(isAtRemovedStep(run), GraphPath.STUCK_AT_REMOVED_STEP);
        }
    }

    private void checkOutcomes() {
        Set<Integer> usedSignals = new HashSet<>();
        for (Run run : ledger.runs()) {
            if (run.id != null) {
                ledger.require(!run.isUnfinished(), "settle() must wait for every run", run);
                ledger.require(run.level == 0 || run.isErased, "No child may outlive its parent", run);
                new OutcomeChecker(ledger, run, signals).check(usedSignals);
            }
        }
        ledger.throwIfViolated();
    }
}
