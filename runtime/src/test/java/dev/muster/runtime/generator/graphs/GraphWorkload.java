package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Plan;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Root;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.UnfinishedWork;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.SagaPhase;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Drives generated workflows through three phases: starts, signals and operator requests under faults and with
 * releases and rollbacks; a period without faults, after which each run must have finished or be listed as stuck; and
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
    private final Operator operator;
    private final List<SentSignal> signals = new ArrayList<>();
    private final Set<String> erasedIds = new HashSet<>();
    private int startCount;

    /** What the callers of {@link Workflow#run} have been told, by the name of the run. */
    private final Map<String, SagaPhase> outcomes = new HashMap<>();

    /** The releases of the application, and the one that is running. */
    record Releases(Function<Release, Node.Builder> builders, Supplier<Release> running, boolean hasLargePlan) {}

    GraphWorkload(ApplicationKit app, SimulatedCluster cluster, Ledger ledger, Releases releases) {
        this.app = app;
        this.cluster = cluster;
        this.ledger = ledger;
        this.releases = releases;
        this.watcher = new CommitWatcher(ledger, cluster, releases.running());
        this.dice = ledger.dice("workload");
        this.operator = new Operator(app, cluster, ledger, dice);
    }

    void run() {
        app.invariant("ledger", () -> {
            watcher.poll();
            ledger.throwIfViolated();
        });
        if (ledger.severity() == Ledger.Severity.FAULTLESS) {
            runWithoutFaults();
            return;
        }
        runWithFaults();
        Instant faultsEnded = app.now();
        runUntilEach(this::isHeldUp);
        unfinishedRuns().forEach(run -> requireListedIfStuck(run, faultsEnded));
        operateStuckRuns();

        ledger.repair();
        finishAfterRepair();
        app.advance(Duration.ofSeconds(71)); // A late call may still be on its way.
        app.settle();
        signalErasedChild();
        checkOutcomes();
    }

    /** The longest wait in such a run is a pause of eight seconds. */
    private void runWithoutFaults() {
        start("a");
        app.advance(Duration.ofSeconds(1));
        while (!unfinishedRuns().isEmpty()) {
            ledger.require(
                    ledger.runs().stream()
                            .anyMatch(run -> run.lastWrite.isAfter(app.now().minusSeconds(9))),
                    "A run without faults must not be idle",
                    unfinishedRuns());
            ledger.throwIfViolated();
            unfinishedRuns().forEach(this::signalCurrentStep);
            app.advance(Duration.ofSeconds(1));
        }
        app.settle();
        ledger.require(
                watcher.findRun("a") != null && signals.stream().noneMatch(signal -> signal.isRejected),
                "A run without faults must accept its start and its signals",
                signals);
        checkOutcomes();
    }

    /** A run that is still stuck needs the other release, or an operator who names its next step. */
    private void finishAfterRepair() {
        boolean retries = dice.chance(0.7);
        for (int attempt = 0; !unfinishedRuns().isEmpty(); attempt++) {
            ledger.require(attempt < 60, "Every run must finish after the repair", unfinishedRuns());
            ledger.throwIfViolated();
            if (attempt % 3 == 2) {
                switchRelease();
                app.advance(Duration.ofSeconds(1));
            }
            for (Run run : unfinishedRuns()) {
                if (run.needsTarget()) {
                    operator.nameNextStep(run);
                } else if (attempt > 8 && run.progress().trouble().contains("has no undo")) {
                    operator.skip(
                            run); // The compensation began while its branch was missing, and no release declares it.
                } else if (retries && isStuck(run)) {
                    operator.retry(run);
                }
            }
            app.advance(Duration.ofSeconds(Math.min(1500, 10L * attempt * attempt)));
            runUntilEach(this::isHeldUp);
        }
    }

    /** Most changes matter only to a run that is at the changed step, or at the one after it. */
    private void switchAtChangedStep() {
        int offset = dice.between(0, 1);
        for (int millis = 2; millis < 4000; millis += 1 + millis / 5) {
            app.advance(Duration.ofMillis(millis));
            if (unfinishedRuns().stream()
                    .anyMatch(run -> run.progress().step().equals("s" + (run.graph.changedIndex() + offset)))) {
                switchRelease();
                return;
            }
            if (dice.chance(0.2)) {
                unfinishedRuns().forEach(this::signalCurrentStep);
            }
        }
    }

    private void switchRelease() {
        Release next = releases.running().get().other();
        ledger.countIf(next == Release.FIRST, GraphPath.ROLLED_BACK);
        app.switchTo(releases.builders().apply(next));
        if (ledger.severity() == Ledger.Severity.RESTARTS_ONLY) {
            requireCallsResumed();
        }
    }

    /** A run whose call was interrupted must repeat it at once, ask its rate limit for a permit, or store why it cannot. */
    private void requireCallsResumed() {
        Instant restart = app.now();
        Map<Run, Integer> callCounts = new LinkedHashMap<>();
        unfinishedRuns().stream()
                .filter(run -> run.activities().stream().anyMatch(activity -> activity.awaited() == AwaitedInput.CALL))
                .forEach(run -> callCounts.put(run, run.callCount));
        app.advance(Duration.ofSeconds(3)); // Shards read their wake-up schedules within 2.5 seconds.
        callCounts.forEach((run, count) -> {
            ledger.countIf(run.callCount > count, GraphPath.CALL_RESUMED_AFTER_RESTART);
            ledger.require(
                    run.callCount > count
                            || run.lastWrite.isAfter(restart)
                            || isAskingForPermit(run)
                            || isAtRemovedStep(run),
                    "An interrupted call must resume at once",
                    run);
        });
    }

    private boolean isAskingForPermit(Run run) {
        return UnfinishedWork.describe(cluster).stream()
                .anyMatch(work -> work.contains("[" + run.id + "] waits for muster-rate-limit"));
    }

    /** The reply to a request with a key is stored, even by a child that no longer exists. */
    @SuppressWarnings("unchecked") // The signal is a request to the workflow of its level.
    private void signalErasedChild() {
        Run child = ledger.runs().stream()
                .filter(run -> run.level > 0 && run.id != null)
                .findFirst()
                .orElse(null);
        if (child != null && !child.graph.acceptsSignalsBeforeStart()) {
            Class<Root> type = GraphWorkflow.typeOf(child.level);
            app.entity(type, child.id).once("late").ask((Request<Root, Void>)
                    Signal.of(child.level, GraphGenerator.FIRST_SHARED_SIGNAL, 0));
            app.advance(Duration.ofMinutes(70));
            ledger.count(GraphPath.SIGNAL_TO_ERASED_CHILD);
            ledger.require(!app.ids(type).contains(child.id), "A late signal must not leave a child stored", child);
        }
    }

    private void runWithFaults() {
        app.nextRelease(releases.builders().apply(Release.NEXT));
        if (ledger.severity() == Ledger.Severity.FAULTS) {
            app.injectFaults();
        }
        if (dice.chance(0.4)) {
            signalAnyStep(0, "a", null);
        }
        start("a");
        if (dice.chance(0.5)) {
            switchAtChangedStep();
        }
        double operatorRate = dice.pick(List.of(0.0, 0.15, 0.5));
        int count = dice.between(3, 14);
        int releaseAt = dice.between(0, count / 2);
        for (int index = 0; index < count; index++) {
            app.advance(
                    Duration.ofMillis(dice.pick(DELAYS_MILLIS.subList(0, Math.min(5 + index, DELAYS_MILLIS.size())))));
            boolean isReleaseDue = index >= releaseAt && (!unfinishedRuns().isEmpty() || index == count - 1);
            if (isReleaseDue && dice.chance(releases.running().get() == Release.FIRST ? 0.7 : 0.15)) {
                switchRelease();
            }
            if (dice.chance(operatorRate)) {
                operator.discardOverdueWork();
            }
            if (operatorRate > 0) {
                unfinishedRuns().forEach(operator::skipToRetry);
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
            operator.interfere(dice.pick(stuck.isEmpty() ? unfinished : stuck));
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
                operator.interfere(dice.pick(stuck));
                app.advance(Duration.ofMillis(dice.pick(DELAYS_MILLIS)));
            }
        }
    }

    private void start(String id) {
        List<String> lines = releases.hasLargePlan()
                ? Collections.nCopies(100, "line ".repeat(40))
                : Collections.nCopies(dice.between(0, 1), "line");
        Plan plan = new Plan("run" + startCount++, 0, 0, 0, -1, new ArrayList<>(lines));
        if (app.seed() % 2 == 0) {
            send(0, id, Workflow.<Root, Plan>start(plan));
            return;
        }
        String name = "run" + (startCount - 1);
        app.entity(GraphWorkflow.typeOf(0), id)
                .ask(Workflow.<Root, Plan>run(plan), Duration.ofHours(1))
                .whenComplete((result, failure) -> {
                    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                    if (cause == null) {
                        outcomes.put(name, SagaPhase.DONE);
                    } else if (cause instanceof RequestRejected rejected
                            && !rejected.code().equals(Optional.of("plan-mismatch"))) {
                        outcomes.put(name, SagaPhase.UNDONE);
                    }
                });
    }

    /** Returns the step at which a run is, or null if the running release lacks it. */
    private Step currentStep(Run run) {
        return run.graph.find(releases.running().get(), run.progress().step());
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
        Step step = currentStep(run);
        if (run.progress().awaited() != AwaitedInput.VALUE || isStuck(run)) {
            return false;
        }
        if (step.signals.isEmpty()) {
            send(run, Workflow.<Root, Plan>status()); // A run notices a replaced wait when it is activated.
            return false;
        }
        signal(run.level, run.id, dice.pick(List.copyOf(step.signals.keySet())), run);
        return true;
    }

    @SuppressWarnings("unchecked") // The signal is a request to the workflow of its level.
    private void signal(int level, String id, int type, Run run) {
        Step current = run == null ? null : currentStep(run);
        SentSignal signal = new SentSignal(id, type, run, current == null || !current.signals.containsKey(type));
        signals.add(signal);
        boolean wasStuck = run != null && isStuck(run);
        int turn = run == null ? 0 : run.progress().turn();
        send(level, id, (Request<Root, Void>) Signal.of(level, type, signals.size() - 1))
                .whenComplete((done, failure) -> {
                    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                    signal.isAcknowledged = failure == null;
                    signal.isRejected = cause instanceof RequestRejected;
                    ledger.require(
                            !signal.isRejected
                                    || signal.isEarly
                                    || run.progress().turn() != turn
                                    || run.progress().awaited() != AwaitedInput.VALUE
                                    || run.graph.isChanged(current.name, Change.REMOVE)
                                    || run.graph.isChanged(current.name, Change.REPLACE_WAIT)
                                    || wasStuck,
                            "A step that waits must accept its signal",
                            signal,
                            run);
                    ledger.countIf(signal.isRejected, GraphPath.SIGNAL_REJECTED);
                });
    }

    private <R> CompletionStage<R> send(Run run, Request<Root, R> request) {
        return send(run.level, run.id, request);
    }

    private <R> CompletionStage<R> send(int level, String id, Request<Root, R> request) {
        return app.entity(GraphWorkflow.typeOf(level), id).ask(request);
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
    private void runUntilEach(Predicate<Run> condition) {
        Instant deadline = app.now().plus(MAX_TIME_TO_FINISH);
        app.advance(Duration.ofSeconds(40));
        for (long pauseMillis = 500;
                !unfinishedRuns().stream().allMatch(condition);
                pauseMillis = Math.min(pauseMillis * 5 / 4, 60_000)) {
            if (app.now().isAfter(deadline)) {
                throw new AssertionError("Every run must finish or become stuck: " + unfinishedRuns());
            }
            for (Run run : unfinishedRuns()) {
                if (run.progress().awaited() == AwaitedInput.VALUE && !isStuck(run)) {
                    requireNoSignalLost(run);
                    signalCurrentStep(run);
                }
            }
            app.advance(Duration.ofMillis(pauseMillis));
        }
    }

    /**
     * A run must not wait for a signal that it has acknowledged or rejected. That says nothing if the signal may have
     * been meant for another visit, step or run, or if a release has had no step for it.
     */
    private void requireNoSignalLost(Run run) {
        Step step = currentStep(run);
        boolean isShared = run.graph.steps().stream()
                .anyMatch(other -> !other.name.equals(step.name)
                        && !Collections.disjoint(other.signals.keySet(), step.signals.keySet()));
        if (step.isInLoop || step.isRetriedByDetour || isShared || erasedIds.contains(run.id)) {
            return;
        }
        boolean wasAlwaysAhead = run.releases.size() == 1
                || !List.of(
                                Change.REMOVE,
                                Change.REDIRECT,
                                Change.REPLACE_WAIT,
                                Change.REORDER,
                                Change.RETIRE,
                                Change.RETIRE_LOOP,
                                Change.DROP_DEADLINE)
                        .contains(run.graph.change());
        for (SentSignal signal : signals) {
            if (signal.workflowId.equals(run.id) && step.signals.containsKey(signal.type)) {
                ledger.require(
                        !signal.isAcknowledged || ledger.handledSignals.contains(signals.indexOf(signal)),
                        "An acknowledged signal must not be lost",
                        signal,
                        run);
                ledger.require(
                        !signal.isRejected || signal.run == null || !wasAlwaysAhead,
                        "A signal that is still needed must not be rejected",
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
        for (Run run : ledger.runs()) {
            SagaPhase reported = outcomes.get(run.name);
            ledger.require(
                    reported == null || reported == run.progress().phase(),
                    "The caller of a run must get its final outcome",
                    run);
        }
        Set<Integer> usedSignals = new HashSet<>();
        for (Run run : ledger.runs()) {
            if (run.id != null) {
                ledger.require(!run.isUnfinished(), "settle() must wait for every run", run);
                ledger.require(run.level == 0 || run.isErased, "No child may outlive its parent", run);
                new OutcomeChecker(ledger, run, signals, new FailureCauses(ledger, cluster)).check(usedSignals);
            }
        }
        ledger.throwIfViolated();
    }
}
