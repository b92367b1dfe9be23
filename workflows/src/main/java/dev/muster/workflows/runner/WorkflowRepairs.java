package dev.muster.workflows.runner;

import dev.muster.entityapi.spi.RepairPreview;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Effect;
import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.workflows.runner.StepResults.Result;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.NextStep;
import dev.muster.workflows.saga.ParentLink;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.StepGraph;
import dev.muster.workflows.saga.WorkflowState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Handles one request that intervenes in a workflow: a retry, a skip or an undo, by an operator or by the parent. */
public final class WorkflowRepairs<P> implements WorkflowRuntime.Repairs {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    private final WorkflowContext<P> context;
    private final StepInputs<P> inputs;
    private final Transition<P> transition;
    private final Saga saga;
    private final SagaProgress progress;

    /** Whether the repair only changes the transition, which is then described and dropped. */
    private boolean isPreview;

    /** What a skip has done with the step, for a preview. */
    private String skipEffect = "";

    WorkflowRepairs(WorkflowContext<P> context) {
        this.context = context;
        this.inputs = new StepInputs<>(context);
        this.transition = inputs.transition();
        this.saga = transition.main().saga();
        this.progress = saga.progress();
    }

    /** Describes the repairs of the current step by applying each to a transition that is never written. */
    static <P> RepairPreview preview(WorkflowContext<P> context) {
        String step = context.storedState().progress().step();
        if (step.isEmpty()) {
            return new RepairPreview("", "", "");
        }
        WorkflowRepairs<P> assumption = new WorkflowRepairs<>(context);
        boolean isUnknown = assumption.findRuns(step).stream().anyMatch(assumption::hasUnknownOutcome);
        return new RepairPreview(
                new WorkflowRepairs<>(context).describe(repairs -> repairs.onSkip(step, null)),
                new WorkflowRepairs<>(context).describe(repairs -> repairs.onUndo("")),
                isUnknown ? assumption.describe(repairs -> repairs.onUndoAssumingNoEffect(step, "")) : "");
    }

    private String describe(Function<WorkflowRepairs<P>, Effect<WorkflowStatus>> repair) {
        isPreview = true;
        return repair.apply(this) instanceof Effect.Reject<?> rejection
                ? "is refused, because the workflow " + rejection.reason()
                : skipEffect + "the workflow " + WorkflowStatuses.describeSequel(transition);
    }

    private Effect<WorkflowStatus> write(Function<WorkflowState<P>, WorkflowStatus> reply) {
        return isPreview
                ? new Effect.Reply<>(context.status())
                : transition.toWrite().thenReply(reply);
    }

    @Override
    public Effect<WorkflowStatus> onRetry() {
        boolean isChanged = false;
        for (StepRun<P> run : transition.activeRuns()) {
            isChanged |= retry(run);
        }
        if (isChanged) {
            return write(context::statusOf);
        }
        // No action is needed for a reply that could not be stored, because it will be delivered again shortly.
        return transition.activeRuns().stream().anyMatch(run -> run.progress().hasUnstoredResult())
                ? new Effect.Reply<>(context.status())
                : reject("has nothing to retry");
    }

    private boolean retry(StepRun<P> run) {
        SagaProgress current = run.progress();
        if (inputs.tryPendingResult(run)) {
            return true;
        }
        if (context.calls().isInterrupted(run.idempotencyKey())) {
            run.saga().onCallInterrupted();
            return true;
        }
        if (inputs.isSignalWaitObsolete() || current.isBetweenSteps()) {
            saga.onWakeup(current.turn(), context.nowMillis());
            return true;
        }
        boolean canRetry = current.awaited() == AwaitedInput.RETRY
                || (current.awaited() == AwaitedInput.NONE && current.hasUnstoredResult());
        if (canRetry) {
            run.saga().retryNow();
        }
        return canRetry;
    }

    /** Skips a step or branch. The workflow continues at {@code target}, or at the only successor if that is null. */
    @Override
    public Effect<WorkflowStatus> onSkip(String step, @Nullable String target) {
        List<? extends StepRun<P>> runs = findRuns(step);
        if (runs.isEmpty()) {
            return reject("is not at the step [" + step + "]");
        }
        runs.forEach(transition::withdrawUnsentCall);
        StepDefinition<P, ?> definition = transition.main().definition();
        String problem = findProblemWithTarget(step, target);
        if (problem != null) {
            return reject("cannot skip [" + step + "], because " + problem);
        }
        boolean isWholeStep = step.equals(progress.step());
        boolean skipsOnlyStuck = isWholeStep && runs.size() > 1;
        List<? extends StepRun<P>> skipped = runs.stream()
                .filter(run -> definition == null
                        || (skipsOnlyStuck
                                ? run.progress().isStuck()
                                : run.saga().canSkipStep()))
                .toList();
        if (skipped.isEmpty()) {
            return rejectSkip(step, runs);
        }
        if (isPreview) {
            skipEffect = describeSkip(skipped);
        } else {
            LOG.info("Workflow {} is skipping step [{}] on request", context.name(), step);
        }
        saga.addHistoryEntry(
                "skip requested for [" + step + "]"
                        + (target == null ? "" : target.isEmpty() ? " to the end" : " to [" + target + "]"),
                context.nowMillis());
        transition.onSkipped();
        if (target != null && leavesStepForLater(target)) {
            saga.onSkippedForNow(target, context.nowMillis());
            return write(context::statusOf);
        }
        if (target != null) {
            saga.nameTarget(target, context.nowMillis());
        }
        if (definition == null && isWholeStep && transition.hasActiveBranches()) {
            transition.abandonBranches();
        } else if (!progress.isBetweenSteps()) {
            skipped.forEach(this::skip);
        }
        return write(context::statusOf);
    }

    private String describeSkip(List<? extends StepRun<P>> skipped) {
        if (progress.isBetweenSteps()) {
            return "";
        }
        Map<String, List<String>> pathsByEffect = new TreeMap<>();
        for (StepRun<P> run : skipped) {
            String effect = run.progress().phase() == SagaPhase.UNDOING
                    ? "gives up the compensation of %s"
                    : mayHaveRun(run) ? "counts %s as completed" : "leaves out %s, which has had no effect";
            pathsByEffect
                    .computeIfAbsent(effect, any -> new ArrayList<>())
                    .add(run.progress().step());
        }
        return pathsByEffect.entrySet().stream()
                .map(entry -> entry.getKey().formatted(WorkflowStatuses.listSteps(entry.getValue())))
                .collect(Collectors.joining(" and ", "", "; "));
    }

    private Effect<WorkflowStatus> rejectSkip(String step, List<? extends StepRun<P>> runs) {
        for (StepRun<P> run : runs) {
            if (run.saga().canSkipStep()) {
                return reject("has no stuck branch at the step [" + step + "]; skip a branch by its path, such as ["
                        + run.progress().step() + "], or undo the workflow");
            }
        }
        String waiting = WorkflowMarker.AWAITING_RESULT.afterName();
        return new Effect.Reject<>((isPreview ? waiting.strip() : context.name() + waiting) + step
                + "], which may still be a rejection; the step can be skipped only between attempts or "
                + "when the workflow is stuck");
    }

    /** A skip to a reminder or a correction does not stand in for the step, if that has had no effect. */
    private boolean leavesStepForLater(String target) {
        StepGraph graph = context.definition().graph();
        StepDefinition<P, ?> step = transition.main().definition();
        return step != null
                && !progress.isBetweenSteps()
                && !target.equals(StepGraph.END)
                && !graph.targetsAfterSuccess(step.name()).contains(target)
                && graph.canReach(target, step.name())
                && ((step.waitsForSignal() && !progress.isUnclear()) || !mayHaveRun(transition.main()));
    }

    private @Nullable String findProblemWithTarget(String step, @Nullable String target) {
        if (target == null) {
            return saga.needsTarget() && step.equals(progress.step())
                    ? (progress.isBetweenSteps() || context.isStepMissing(progress)
                                    ? "the next step is open"
                                    : "only that step can choose the next one")
                            + "; name it with skip(step, target) or --to"
                    : null;
        }
        if (!step.equals(progress.step())) {
            return "a branch has no next step";
        }
        boolean completes = progress.isBetweenSteps() && target.equals(StepGraph.END);
        if (!completes && (progress.phase() != SagaPhase.RUNNING || !saga.canContinue())) {
            return "it is being undone, so no step can follow";
        }
        if (transition.hasActiveBranches() && (saga.isFailing() || !context.isStepMissing(progress))) {
            return "its branches decide how it ends; skip those that are stuck without a target";
        }
        if (target.equals(StepGraph.END)) {
            return null;
        }
        if (context.definition().find(target) == null) {
            return "[" + target + "] is not one of the steps "
                    + context.definition().stepNames();
        }
        boolean isOwnStep = target.equals(step)
                && !progress.isBetweenSteps()
                && !context.definition().graph().isRepeatable(step);
        return isOwnStep || saga.isCompletedForGood(target) ? "[" + target + "] cannot run a second time" : null;
    }

    /** Later conditions may depend on a result that the plan will lack, so they prove nothing about the end. */
    private void giveUpResult(StepRun<P> run) {
        StepDefinition<P, ?> step = run.definition();
        if (step == null || step.hasKeepFunction()) {
            saga.setLookahead(NextStep::at);
        }
    }

    private void skip(StepRun<P> run) {
        giveUpResult(run);
        if (mayHaveRun(run)) {
            run.saga().onStepSucceeded(run.progress().turn(), context.nowMillis());
            return;
        }
        if (run instanceof BranchRun<P> branch) {
            transition.standingBranches().record(progress.step(), branch.key());
        }
        run.saga().onSkippedWithoutEffect(context.nowMillis());
    }

    /** A step has not run if its function fails, or if all attempts at its call are known to have had no effect. */
    private boolean mayHaveRun(StepRun<P> run) {
        SagaProgress current = run.progress();
        StepDefinition<P, ?> step = run.definition();
        if (current.awaited() == AwaitedInput.VALUE && step != null) {
            return step.waitsForSignal();
        }
        if (current.phase() != SagaPhase.RUNNING
                || current.awaited() != AwaitedInput.RETRY
                || run.saga().isPastCondition()) {
            return true;
        }
        StepAction action = step == null ? null : transition.evaluate(run);
        return action instanceof StepAction.Nothing || action instanceof StepAction.Pause; // Only keep has failed.
    }

    /** Returns the runs that the name of the current step, or the path of one of its branches, refers to. */
    private List<? extends StepRun<P>> findRuns(String step) {
        return transition.activeRuns().stream()
                .filter(run -> !progress.step().isEmpty()
                        && (progress.step().equals(step)
                                || run.progress().step().equals(step)))
                .toList();
    }

    @Override
    public Effect<WorkflowStatus> onUndo(String reason) {
        if (progress.phase() == SagaPhase.NEW || progress.phase() == SagaPhase.DONE) {
            return reject("cannot be undone");
        }
        if (progress.phase() != SagaPhase.RUNNING && !saga.canContinue()) {
            return new Effect.Reply<>(statusAfterUndo(context.storedState()));
        }
        if (!saga.canContinue()) { // The workflow keeps the reason why it was aborted first.
            saga.addHistoryEntry("undo requested: " + reason, context.nowMillis());
        }
        abort(Cause.REQUESTED, reason);
        return write(this::statusAfterUndo);
    }

    /** Aborts the workflow. A step that has succeeded does not have to wait until its result can be stored. */
    private void abort(Cause cause, String reason) {
        if (transition.hasActiveBranches() || !progress.hasUnstoredResult()) {
            inputs.failStep(cause, reason);
        }
        for (StepRun<P> run : transition.activeRuns()) {
            if (run.progress().hasUnstoredResult()
                    && !(run instanceof BranchRun<P> branch && branch.isCompensatedByChild())) {
                Result result = inputs.findPendingResult(run);
                if (result != null && result.rejectionReason() == null) {
                    transition.keep(run, result.value());
                }
                giveUpResult(run);
                run.saga().failAfterStepSucceeded(cause, reason, context.nowMillis());
            }
        }
    }

    @Override
    public Effect<WorkflowStatus> onUndoAssumingNoEffect(String step, String reason) {
        List<? extends StepRun<P>> unresolved =
                findRuns(step).stream().filter(this::hasUnknownOutcome).toList();
        if (unresolved.isEmpty()) {
            return reject("has no call with an unknown outcome at the step [" + step + "]");
        }
        if (!isPreview) {
            LOG.info(
                    "Workflow {} is assuming on request that the call of step [{}] had no effect",
                    context.name(),
                    step);
            unresolved.stream()
                    .map(StepRun::idempotencyKey)
                    .forEach(key -> context.runAfterCommit(() -> context.calls().assumeNoEffect(key)));
        }
        saga.addHistoryEntry("the call of [" + step + "] is assumed to have had no effect", context.nowMillis());
        if (transition.hasActiveBranches()) {
            saga.fail(Cause.REQUESTED, reason, context.nowMillis());
        }
        for (StepRun<P> run : unresolved) {
            run.saga().failWithoutEffect(Cause.REQUESTED, reason, context.nowMillis());
        }
        return write(this::statusAfterUndo);
    }

    private boolean hasUnknownOutcome(StepRun<P> run) {
        SagaProgress current = run.progress();
        return current.phase() == SagaPhase.RUNNING
                && current.isUnclear()
                && !current.hasUnstoredResult()
                && inputs.findPendingResult(run) == null;
    }

    /** If the compensation cannot start yet, the reason in the reply says what it is waiting for. */
    private WorkflowStatus statusAfterUndo(WorkflowState<P> state) {
        WorkflowStatus status = context.statusOf(state);
        if (state.progress().phase() != SagaPhase.RUNNING) {
            return status;
        }
        String wait = WorkflowStatuses.describeWait(new Transition<>(context, state));
        return new WorkflowStatus(
                status.phase(), status.step(), status.since(), status.detail() + "; the undo is waiting for " + wait);
    }

    /**
     * Makes a running or completed child compensate. It reports to its parent when it is undone.
     *
     * @param mayComplete whether the child is aborted like any other workflow, which is too late once it has completed
     */
    @Override
    public Effect<Void> onUndoByParent(String reason, boolean mayComplete) {
        ParentLink parent = saga.flow().parent();
        if (parent == null || parent.isReleased()) {
            return reject("is not a child that can be undone");
        }
        if (mayComplete ? progress.isFinished() : progress.phase() == SagaPhase.UNDONE) {
            // The report is usually on its way, but earlier versions of Muster let an operator discard it.
            transition.repeatReport();
            return transition.toWrite().thenDone();
        }
        if (!mayComplete) {
            saga.setFlow(saga.flow().withParent(parent.withUndoRequested()));
        }
        abort(Cause.PARENT, reason);
        return transition.toWrite().thenDone();
    }

    private <R> Effect<R> reject(String problem) {
        return new Effect.Reject<>(
                isPreview ? problem : WorkflowMarker.withStatus(context.name() + " " + problem, context.status()));
    }
}
