package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Plan;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.StoredData;
import dev.muster.sharding.testkit.simulation.StoredEntity;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.SagaHistory;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Reads each commit of a workflow or a receiver from the simulated store, and reports it to the ledger. */
final class CommitWatcher {
    private final Ledger ledger;
    private final SimulatedCluster cluster;
    private final Supplier<Release> release;
    private final Map<String, Long> versions = new HashMap<>();
    private final Map<String, Integer> receivedCounts = new HashMap<>();
    private final Map<Release, Instant> lastRunning = new TreeMap<>();
    private final Map<String, Run> runsById = new HashMap<>();
    private final Map<Class<?>, Map<String, StoredData>> dataByType = new HashMap<>();

    CommitWatcher(Ledger ledger, SimulatedCluster cluster, Supplier<Release> release) {
        this.ledger = ledger;
        this.cluster = cluster;
        this.release = release;
    }

    /** Returns the latest run that was started with an id, or null if there is none. */
    Run findRun(String id) {
        return runsById.get(id);
    }

    void poll() {
        lastRunning.put(release.get(), cluster.scheduler().now());
        runsById.values().forEach(this::observe);
        poll(Receiver.class, (id, state) -> onReceived(id, (Receiver.Latest) state));
        for (Class<?> type : GraphWorkflow.TYPES) {
            poll(type, (id, state) -> onStored(id, (WorkflowState<?>) state));
        }
    }

    private void poll(Class<?> type, BiConsumer<String, Object> onCommit) {
        dataByType
                .computeIfAbsent(
                        type,
                        any -> cluster.store()
                                .dataOfType(
                                        cluster.testNode().typeContextOf(type).typeName()))
                .forEach((persistenceId, data) -> {
                    long version = data.changeCount();
                    if (version != versions.getOrDefault(persistenceId, 0L)) {
                        versions.put(persistenceId, version);
                        String id = persistenceId.substring(persistenceId.indexOf('|') + 1);
                        onCommit.accept(
                                id,
                                new StoredEntity(
                                                cluster.store(),
                                                cluster.testNode().typeContextOf(type),
                                                id)
                                        .state());
                    }
                });
    }

    private void onReceived(String id, Receiver.Latest latest) {
        int previous = receivedCounts.getOrDefault(id, 0);
        if (latest.count() == previous) {
            return;
        }
        ledger.require(latest.count() == previous + 1, "The watcher must see every commit", id, latest);
        receivedCounts.put(id, latest.count());
        Operation operation = ledger.findOperation(latest.operation());
        if (latest.originalKey().isEmpty()) {
            operation.isAnswered = true;
            ledger.onEffect(operation);
        } else {
            ledger.onCompensation(operation, latest.originalKey(), id + " " + latest.count());
        }
    }

    private void onStored(String id, WorkflowState<?> state) {
        Run previous = runsById.get(id);
        if (state.plan() == null) {
            if (previous != null) {
                ledger.require(!previous.isUnfinished(), "Only a finished workflow may be erased", previous);
                previous.isErased = true;
            }
            return;
        }
        Run run = ledger.runOf((Plan) state.plan());
        ledger.require(
                run.level == 0 || (!run.isErased && (run.id == null || run.id.equals(id))),
                "A child must be started only once in a pass",
                run);
        ledger.countIf(previous != null && !previous.equals(run), GraphPath.ID_REUSED_AFTER_ERASURE);
        runsById.put(id, run);
        if (!run.progress().isFinished() || !state.progress().equals(run.progress())) {
            // The write may have been delayed until after a switch.
            lastRunning.forEach((candidate, time) -> {
                if (time.plusSeconds(20).isAfter(cluster.scheduler().now())) {
                    run.releases.add(candidate);
                }
            });
        }
        countPaths(run, state);
        run.id = id;
        run.state = state;
        run.lastWrite = cluster.scheduler().now();
        requireCauses(run);
        run.activities().stream()
                .filter(activity -> activity.phase() == SagaPhase.RUNNING
                        && (activity.awaited() == AwaitedInput.CALL || activity.awaited() == AwaitedInput.ANSWER))
                .forEach(activity -> run.attemptedPaths.add(activity.step()));
        if (run.level > 0) {
            Operation start = ledger.findOperation(run.name);
            start.child = run;
            run.isUndoRequested |= start.run.isFailing();
            ledger.onArrival(start);
            start.isAnswered |= state.progress().isFinished();
        }
        if (run.plan().pass() > 2) {
            requireBoundedSize(run);
        }
    }

    /** Records what held while the run was in its previous state. */
    private void observe(Run run) {
        if (!run.isUnfinished()) {
            return;
        }
        run.releases.add(release.get());
        Step step = run.graph.find(release.get(), run.progress().step());
        if (step != null
                && step.deadline != null
                && cluster.scheduler().currentTimeMillis() - run.progress().sinceMillis() >= step.deadline.toMillis()) {
            run.overdueSteps.add(step.name);
        }
    }

    private void requireCauses(Run run) {
        SagaHistory.Failure failure = run.state.historyOrEmpty().failure();
        run.hasFailed |= failure != null;
        if (failure != null) {
            ledger.require(
                    new FailureCauses(ledger, cluster).explains(run, failure.step(), failure.cause()),
                    "A failure must have a cause",
                    failure,
                    run);
        }
        if (run.needsTarget()) {
            ledger.count(GraphPath.NEXT_STEP_LEFT_OPEN);
            ledger.require(
                    run.releases.size() > 1
                            && (run.graph.change() == Change.REORDER
                                    || run.graph.changesExitOfLoop()
                                    || isStuckAtRemovedBranches(run)
                                    || run.graph.change() == Change.RETIRE_LOOP),
                    "Only a release that moves a step, ends a loop or removes performed branches may leave the next step open",
                    run);
        }
    }

    /** The graph does not show whether the next step replaces a removed one whose branches have taken effect. */
    private static boolean isStuckAtRemovedBranches(Run run) {
        String removed = run.graph.steps().get(run.graph.changedIndex()).name;
        return run.graph.change() == Change.REMOVE
                && run.attemptedPaths.stream().anyMatch(path -> path.startsWith(removed + "/"))
                && run.progress().trouble().contains("instead of [" + removed + "]");
    }

    private void countPaths(Run run, WorkflowState<?> next) {
        boolean isUndoing =
                next.progress().phase() == SagaPhase.UNDOING || next.progress().phase() == SagaPhase.UNDONE;
        if (isUndoing && run.level > 0 && next.flowOrEmpty().parent().isUndoRequested()) {
            ledger.countIf(run.isDone(), GraphPath.COMPLETED_CHILD_UNDONE);
            ledger.countIf(run.progress().phase() == SagaPhase.RUNNING, GraphPath.RUNNING_CHILD_UNDONE);
        }
        ledger.countIf(isUndoing && next.flowOrEmpty().detour() != null, GraphPath.COMPENSATED_BEFORE_DETOUR);
        ledger.countIf(next.progress().isStuck() && next.activeFanOut() != null, GraphPath.BRANCH_STUCK);
        ledger.countIf(
                next.progress().trouble().contains("too many steps without waiting"),
                GraphPath.LOOP_OUTLASTED_ONE_TRANSITION);
    }

    /** The bounds depend only on the graph, so anything that grows with the passes exceeds them. */
    private void requireBoundedSize(Run run) {
        List<Step> steps = run.graph.steps();
        WorkflowState<?> state = run.state;
        // One for each of the three shared types, and a further one for each waiting step.
        long maxEarlySignals =
                3 + steps.stream().filter(step -> !step.signals.isEmpty()).count();
        int maxUndoMarks = steps.stream().mapToInt(step -> step.tasks.size()).sum();
        ledger.require(
                state.progress().done().size() <= steps.size() + 1
                        && state.progress().early().size() <= steps.size() + maxUndoMarks
                        && state.flowOrEmpty().passes().size() <= steps.size() + 1
                        && state.flowOrEmpty().earlySignals().size() <= maxEarlySignals
                        && state.flowOrEmpty().fanOuts().size() <= steps.size()
                        && state.historyOrEmpty().entries().size() <= 20,
                "A loop must run in constant space",
                run);
        int branches = steps.stream()
                .mapToInt(step -> step.tasks.size() + step.items.size())
                .sum();
        int length = state.progress().toString().length()
                + state.flowOrEmpty().toString().length();
        ledger.require(length <= 1500 + 200 * steps.size() + 600 * branches, "The state must stay small", run, length);
    }
}
