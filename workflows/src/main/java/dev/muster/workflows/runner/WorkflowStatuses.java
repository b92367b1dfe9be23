package dev.muster.workflows.runner;

import dev.muster.entityapi.spi.Redaction;
import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.WorkflowDetails;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WorkflowStatus.Phase;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.FanOutState;
import dev.muster.workflows.saga.NextStep;
import dev.muster.workflows.saga.ParentLink;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaHistory;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Describes the stored state of a workflow for callers and operators. */
public final class WorkflowStatuses {
    private static final int MAX_LISTED_STEPS = 10;

    private WorkflowStatuses() {}

    /**
     * Returns the status of a stored workflow.
     *
     * @param isDeclaredStep tests whether this release has a step
     */
    public static WorkflowStatus statusOf(WorkflowState<?> state, Predicate<String> isDeclaredStep) {
        SagaProgress progress = state.progress();
        WorkflowStatus status = statusOf(progress);
        if (!progress.step().isEmpty() && !isDeclaredStep.test(progress.step())) {
            return new WorkflowStatus(
                    Phase.STUCK, status.step(), status.since(), Saga.missingStepReason(progress.step()));
        }
        SagaHistory.Failure failure = state.historyOrEmpty().failure();
        if (state.flowOrEmpty().detour() != null && failure != null && !progress.isStuck()) {
            // The step is resolved or compensated only so that the workflow can continue elsewhere.
            return new WorkflowStatus(
                    Phase.RUNNING,
                    status.step(),
                    status.since(),
                    status.detail().isEmpty() ? failure.reason() : status.detail());
        }
        if (status.phase() == Phase.RUNNING && state.activities().allMatch(SagaProgress::waitsForLimit)) {
            return new WorkflowStatus(Phase.WAITING, status.step(), status.since(), status.detail());
        }
        if (status.phase() == Phase.UNDONE && !isWrittenForCaller(status.detail(), state)) {
            return new WorkflowStatus(
                    Phase.UNDONE, status.step(), status.since(), Redaction.markInternal(status.detail()));
        }
        return status;
    }

    /** Returns whether the state proves that a reason is the application's rejection, a deadline or the text of an undo. */
    private static boolean isWrittenForCaller(String reason, WorkflowState<?> state) {
        SagaHistory.Failure failure = state.historyOrEmpty().failure();
        return failure != null
                && failure.reason().equals(reason)
                && (failure.cause() == Cause.TIMED_OUT
                        || failure.cause() == Cause.REQUESTED
                        || !state.rejectionCode().isEmpty());
    }

    private static WorkflowStatus statusOf(SagaProgress progress) {
        Phase phase = progress.isStuck()
                ? Phase.STUCK
                : Phase.valueOf(progress.phase().name());
        if (phase == Phase.RUNNING && !progress.undoBecause().isEmpty()) {
            phase = Phase.UNDOING;
        } else if (phase == Phase.RUNNING
                && (progress.awaited() == AwaitedInput.TIME
                        || progress.awaited() == AwaitedInput.VALUE
                        || progress.waitsForLimit())) {
            phase = Phase.WAITING;
        }
        String reason = progress.trouble().isEmpty() ? progress.undoBecause() : progress.trouble();
        return new WorkflowStatus(phase, progress.step(), Instant.ofEpochMilli(progress.sinceMillis()), reason);
    }

    /** Describes the state from which a transition starts. */
    static <P> WorkflowDetails detailsOf(Transition<P> transition) {
        WorkflowState<P> state = transition.before();
        SagaProgress progress = state.progress();
        FanOutState fanOut = state.activeFanOut();
        ParentLink parent = state.flowOrEmpty().parent();
        return new WorkflowDetails(
                transition.context().statusOf(state),
                describeWait(transition),
                progress.done(),
                state.flowOrEmpty().passOf(progress.step()),
                fanOut == null ? 0 : fanOut.keys().size(),
                fanOut == null ? 0 : fanOut.completed().size(),
                transition.activeBranches().stream()
                        .map(branch -> new WorkflowDetails.Branch(
                                statusOf(branch.progress()),
                                branch.childType(),
                                branch.hasChild() ? branch.child().id() : ""))
                        .toList(),
                parent == null ? "" : parent.type(),
                parent == null ? "" : parent.id(),
                state.historyOrEmpty().entries().stream()
                        .map(entry -> new WorkflowDetails.Event(
                                Instant.ofEpochMilli(entry.at()), entry.step(), entry.text(), entry.times()))
                        .toList());
    }

    /** Describes how a workflow goes on after a repair, as a verb phrase. It changes the transition to find out. */
    static <P> String describeSequel(Transition<P> transition) {
        Saga saga = transition.main().saga();
        SagaProgress progress = saga.progress();
        if (progress.phase() != SagaPhase.RUNNING || progress.isBetweenSteps() || !saga.isFailing()) {
            return describePosition(transition);
        }
        String failure = describeCompensation(saga);
        FanOut<P> fanOut = transition.fanOut();
        if (fanOut == null) {
            return "waits for " + describeWait(transition) + ". If that succeeds, it "
                    + describeSuccess(
                            transition,
                            () -> saga.onStepSucceeded(
                                    progress.turn(), transition.context().nowMillis()))
                    + "; otherwise it " + failure;
        }
        failure = "reverses the branches of [" + progress.step() + "] that have an undo and count as completed, "
                + (saga.stepsToCompensate().isEmpty() ? "and then " : "") + failure;
        if (!fanOut.canSucceed()) {
            return failure;
        }
        boolean isOpen =
                fanOut.active().stream().anyMatch(branch -> !branch.progress().isFinished());
        String success = describeSuccess(transition, transition::assumeBranchesSucceed);
        return isOpen
                ? "resolves the branches of [" + progress.step() + "]. If all succeed, it " + success
                        + "; otherwise it " + failure
                : success;
    }

    /** The conditions of later steps are not evaluated, because they may depend on the result that is still missing. */
    private static <P> String describeSuccess(Transition<P> transition, Runnable assumeSuccess) {
        List<String> conditional = new ArrayList<>();
        transition.main().saga().setLookahead(step -> {
            conditional.add(step);
            return NextStep.at(step);
        });
        assumeSuccess.run();
        return describePosition(transition)
                + (conditional.isEmpty() ? "" : ", or completes if no later step would act");
    }

    private static <P> String describePosition(Transition<P> transition) {
        SagaProgress progress = transition.main().progress();
        if (progress.phase() != SagaPhase.RUNNING) {
            return progress.phase() == SagaPhase.DONE
                    ? "completes"
                    : describeCompensation(transition.main().saga());
        }
        return progress.isBetweenSteps()
                ? "waits for " + describeWait(transition)
                : "moves on to [" + progress.step() + "]";
    }

    private static String describeCompensation(Saga saga) {
        List<String> steps = saga.stepsToCompensate();
        String detour = saga.flow().detour();
        return (steps.isEmpty() ? "" : "compensates " + listSteps(steps) + ", and then ")
                + (detour == null
                        ? "ends as undone"
                        : detour.isEmpty() ? "completes" : "continues at [" + detour + "]");
    }

    /** Names the first few steps or branches. */
    static String listSteps(List<String> names) {
        int others = names.size() - MAX_LISTED_STEPS;
        return names.stream().limit(MAX_LISTED_STEPS).collect(Collectors.joining("], [", "[", "]"))
                + (others > 0 ? " and " + others + " more" : "");
    }

    /** Describes what a workflow is waiting for, as a noun phrase. Empty before the start and after the end. */
    static <P> String describeWait(Transition<P> transition) {
        SagaProgress progress = transition.main().progress();
        if (progress.step().isEmpty()) {
            return "";
        }
        if (progress.isBetweenSteps()) {
            return "an operator who names the step after [" + progress.step() + "]";
        }
        if (transition.context().isStepMissing(progress)) {
            return "a release that has the step [" + progress.step() + "], or an operator who skips it";
        }
        List<? extends StepRun<P>> runs = transition.activeRuns();
        StepRun<P> first = runs.get(0);
        for (StepRun<P> run : runs) {
            first = run.progress().isStuck() && !first.progress().isStuck() ? run : first;
        }
        int others = runs.size() - 1;
        return describeWait(first)
                + (others == 0 ? "" : ", and " + others + (others == 1 ? " other branch" : " other branches"));
    }

    private static String describeWait(StepRun<?> run) {
        SagaProgress progress = run.progress();
        String subject =
                (progress.phase() == SagaPhase.UNDOING ? "the compensation of [" : "[") + progress.step() + "]";
        if (progress.hasUnstoredResult()) {
            return "the result of " + subject + " to be stored in the plan";
        }
        if (progress.waitsForLimit()) {
            return "the turn of " + subject + " under the rate limit [" + progress.awaitedLimit() + "]"
                    + (progress.isUnclear() ? ", to repeat a call that may have taken effect" : "");
        }
        if (progress.isUnclear() && progress.phase() == SagaPhase.RUNNING) {
            return "the outcome of the call of " + subject + ", which may have taken effect";
        }
        StepDefinition<?, ?> step = run.definition();
        return switch (progress.awaited()) {
            case ANSWER ->
                run instanceof BranchRun<?> branch
                                && branch.hasChild()
                                && (progress.phase() == SagaPhase.RUNNING || branch.isCompensatedByChild())
                        ? "the child workflow " + branch.child()
                        : "the reply to the request of " + subject;
            case CALL -> "the result of the call of " + subject;
            case TIME -> "the end of the pause of " + subject;
            case VALUE ->
                step == null || !step.waitsForSignal()
                        ? "a signal"
                        : step.signals().stream()
                                .map(signal -> signal.type().getSimpleName())
                                .collect(Collectors.joining(" or ", "the signal ", ""));
            case RETRY, NONE -> "the next attempt at " + subject;
        };
    }
}
