package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Flow.Plan;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The rules for starting, finishing and erasing workflows. {@link WorkflowRun} has those for the steps of one run. */
final class WorkflowModel {
    private final Model model;
    private final WorkflowSpec spec;
    private final ActionGenerator random;
    private final List<WorkflowRun> runs = new ArrayList<>();
    private final Set<String> ids = new LinkedHashSet<>();
    private final Map<String, WorkflowRun> storedRuns = new TreeMap<>();
    private final Set<String> erasedIds = new HashSet<>();
    private final Set<String> skippedIds = new HashSet<>();
    private final Set<String> undoRequestedIds = new HashSet<>();
    private final Set<String> usedKeys = new HashSet<>();

    WorkflowModel(Model model, ActionGenerator random) {
        this.model = model;
        this.spec = WorkflowSpec.generate(random);
        this.random = random;
    }

    WorkflowSpec spec() {
        return spec;
    }

    Set<String> ids() {
        return ids;
    }

    Plan newPlan(String id, @Nullable Attempt cause) {
        ids.add(id);
        runs.add(new WorkflowRun(runs.size(), id, cause, model, spec, usedKeys, random));
        return new Plan(runs.size() - 1, List.of());
    }

    WorkflowRun runOf(Plan plan) {
        return runs.get(plan.run());
    }

    @Nullable
    WorkflowRun storedRun(String id) {
        return storedRuns.get(id);
    }

    /** Returns the runs that have not finished, or that their retention has yet to erase. */
    List<WorkflowRun> unfinishedRuns() {
        return storedRuns.values().stream()
                .filter(run -> !run.progress.isFinished() || spec.retention() != null)
                .toList();
    }

    /** Suspends the rules of a saga for every run that a request to skip a step could reach. */
    void onSkipRequested(String id) {
        skippedIds.add(id);
        runs.stream().filter(run -> run.id.equals(id)).forEach(run -> run.mayHaveSkipped = true);
    }

    boolean wasErased(String id) {
        return erasedIds.contains(id);
    }

    void onUndoRequested(String id) {
        undoRequestedIds.add(id);
    }

    void onStored(String id, WorkflowState<?> state) {
        WorkflowRun previous = storedRuns.get(id);
        if (!(state.currentPlan() instanceof Plan plan)) {
            model.require(previous == null, "A workflow must keep its plan", previous);
            return;
        }
        WorkflowRun run = runOf(plan);
        if (!run.equals(previous)) {
            model.require(previous == null, "A run must not replace another one", run, previous);
            model.require(run.progress.phase() == SagaPhase.NEW, "A run must start only once", run);
            model.require(run.cause == null || run.cause.isCommitted, "An uncommitted start must have no effect", run);
            model.countIf(erasedIds.contains(id), RarePath.WORKFLOW_ID_REUSED);
            run.mayHaveSkipped = skippedIds.contains(id);
            storedRuns.put(id, run);
        }
        SagaProgress before = run.progress;
        run.progress = state.progress();
        run.onProgress(before, undoRequestedIds.contains(id));
        model.countIf(run.progress.isStuck(), RarePath.WORKFLOW_STUCK);

        if (before.isFinished()) {
            model.require(before.phase() == run.progress.phase(), "A finished workflow must stay finished", run);
        } else if (run.progress.isFinished()) {
            run.onFinished(plan, before.hasUnstoredResult() && undoRequestedIds.contains(id) ? before.step() : "");
        }
    }

    void onErased(String id) {
        WorkflowRun run = storedRuns.remove(id);
        if (run != null) {
            model.require(run.progress.isFinished(), "Only a finished workflow may be erased", run);
            model.count(RarePath.WORKFLOW_ERASED);
            erasedIds.add(id);
        }
    }
}
