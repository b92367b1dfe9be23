package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Action.Outcome;
import dev.muster.runtime.generator.Action.Site;
import dev.muster.runtime.generator.Action.Trouble;
import dev.muster.runtime.generator.Flow.Plan;
import dev.muster.runtime.generator.Input.Channel;
import dev.muster.runtime.generator.WorkflowSpec.Step;
import dev.muster.runtime.generator.WorkflowSpec.StepKind;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.RequestRejected;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** One run of a {@link Flow}: how its steps behave, the external service that it calls, and the rules of a saga. */
final class WorkflowRun {
    final int number;
    final String id;

    /** The attempt that starts the run through its outbox; null if the workload starts it. */
    final @Nullable Attempt cause;

    SagaProgress progress = SagaProgress.NOT_STARTED;
    boolean isSignalAcknowledged;
    int signalsSent;

    /** Whether an operator may have skipped a step, after which the rules of a saga no longer hold. */
    boolean mayHaveSkipped;

    /** When a function of the workflow last threw, and at which turn. */
    Instant lastFailure = Instant.MIN;

    int lastFailureTurn;

    private final Model model;
    private final List<Step> steps;
    private final @Nullable Step removedStep;
    private final List<StepScript> scripts = new ArrayList<>();
    private final Set<String> usedKeys;
    private Instant stepStart = Instant.EPOCH;

    /** How the external service treats the first calls of a step. */
    private enum CallFailure {
        THROWS,
        FAILS_AFTER_EFFECT,
        HANGS_AFTER_EFFECT,
        SLOW
    }

    private static final class StepScript {
        final Operation forward;
        final Operation undo;
        final Trouble trouble;
        int troubleStrikes;
        int refusalsLeft;
        int failures;
        boolean hasRefused;

        StepScript(ActionGenerator random) {
            refusalsLeft = random.sometimes(Feature.REJECTIONS, 0.2) ? 1 : 0;
            forward = new Operation(random, true);
            undo = new Operation(random, false);
            trouble = random.trouble(List.of(Site.STEP_FUNCTION, Site.UNDO_FUNCTION, Site.KEEP_FUNCTION));
        }
    }

    /** The request or call of a step or of its compensation. */
    private static final class Operation {
        final Address target;
        final Action action;
        final CallFailure callFailure;
        final int failingCalls;

        @Nullable
        Input input;

        @Nullable
        String key;

        int calls;
        boolean hasTakenEffect;

        Operation(ActionGenerator random, boolean mayReject) {
            target = random.address();
            action = random.stepAction(mayReject);
            callFailure = random.pick(List.of(CallFailure.values()));
            failingCalls = random.chance(0.4) ? random.between(1, 3) : 0;
        }
    }

    WorkflowRun(
            int number,
            String id,
            @Nullable Attempt cause,
            Model model,
            WorkflowSpec spec,
            Set<String> usedKeys,
            ActionGenerator random) {
        this.number = number;
        this.id = id;
        this.cause = cause;
        this.model = model;
        this.steps = spec.steps();
        this.removedStep = spec.removedStep();
        this.usedKeys = usedKeys;
        steps.forEach(step -> scripts.add(new StepScript(random)));
    }

    private Operation operationOf(Step step, boolean isUndo) {
        StepScript script = scripts.get(step.index());
        return isUndo ? script.undo : script.forward;
    }

    void failIfPlanned(Step step, Site site) {
        StepScript script = scripts.get(step.index());
        if (script.trouble.site() == site && script.trouble.strikes(script.troubleStrikes++, model.isRepaired())) {
            script.failures++;
            lastFailure = model.now();
            lastFailureTurn = progress.turn();
            model.throwPlannedFailure();
        }
    }

    boolean refuses(Step step) {
        return operationOf(step, false).action.outcome() == Outcome.REJECT;
    }

    /** Returns whether the step function changes its mind, once, after a call that may have succeeded. */
    boolean refusesRepeatedCall(Step step) {
        StepScript script = scripts.get(step.index());
        boolean refuses = script.forward.calls > 0 && script.refusalsLeft-- > 0;
        script.hasRefused |= refuses;
        return refuses;
    }

    Input inputOf(Step step, boolean isUndo) {
        Operation operation = operationOf(step, isUndo);
        if (operation.input == null) {
            operation.input = model.newInput(Channel.STEP, operation.target, operation.action, null);
            operation.input.isCompensation = isUndo;
            operation.input.onFirstCommit = () -> onEffect(step, isUndo);
        }
        return operation.input;
    }

    /** Acts as an external service that detects duplicates by their key. */
    CompletionStage<Integer> call(Step step, boolean isUndo, String key) {
        Operation operation = operationOf(step, isUndo);
        model.require(
                operation.key == null ? usedKeys.add(key) : operation.key.equals(key),
                "Each call must have its own key, which is the same for every attempt",
                this,
                step);
        operation.key = key;
        model.require(
                operation.calls <= operation.failingCalls || model.causes().hasFaultSince(stepStart) || mayHaveSkipped,
                "A call must not be repeated without a cause",
                this,
                step);
        model.countIf(operation.calls > 0, RarePath.WORKFLOW_CALL_REPEATED);
        CallFailure failure = operation.calls++ < operation.failingCalls ? operation.callFailure : null;
        if (failure == CallFailure.THROWS) {
            model.throwPlannedFailure();
        } else if (operation.action.outcome() == Outcome.REJECT) {
            return CompletableFuture.failedFuture(new RequestRejected("planned rejection"));
        } else if (!operation.hasTakenEffect) {
            onEffect(step, isUndo);
        }
        if (failure == CallFailure.FAILS_AFTER_EFFECT) {
            return CompletableFuture.failedFuture(new PlannedFailure());
        } else if (failure == CallFailure.HANGS_AFTER_EFFECT) {
            return new CompletableFuture<>();
        }
        return model.completeAfter(Duration.ofMillis(failure == CallFailure.SLOW ? 70_000 : 3), number);
    }

    Plan keep(Plan plan, Step step, Object result) {
        failIfPlanned(step, Site.KEEP_FUNCTION);
        if (step.kind() == StepKind.ASK) {
            model.onReply(inputOf(step, false), (Integer) result);
        } else if (step.kind() == StepKind.CALL) {
            model.require(result.equals(number), "A call's result must reach its own run", this, step, result);
        }
        model.require(
                plan.kept().stream().allMatch(index -> index < step.index()),
                "Results must be kept once and in the order of the steps",
                this,
                step,
                plan);
        List<Integer> kept = new ArrayList<>(plan.kept());
        kept.add(step.index());
        return new Plan(number, kept);
    }

    /** Checks that an abort has a cause, and that a step ends promptly if nothing holds it up. */
    void onProgress(SagaProgress before, boolean isUndoRequested) {
        boolean hasMoved = before.phase() != progress.phase() || !before.step().equals(progress.step());
        Duration elapsed = Duration.between(stepStart, model.now());
        Step left = steps.stream()
                .filter(step -> step.name().equals(before.step()))
                .findAny()
                .orElse(null);
        if (left != null && before.phase() == SagaPhase.RUNNING && isUndisturbed(left)) {
            Duration planned = model.blockedTime().plus(left.kind() == StepKind.PAUSE ? left.pause() : Duration.ZERO);
            model.require(
                    elapsed.compareTo(planned.plusSeconds(10)) < 0, "A step must end promptly", this, left, elapsed);
        }
        if (isAborted(progress) && !isAborted(before)) {
            boolean isOverdue = left != null
                    && left.deadline() != null
                    && (elapsed.plusMillis(100).compareTo(left.deadline()) >= 0
                            || model.causes().hasFaultSince(stepStart));
            model.require(
                    isUndoRequested
                            || isOverdue
                            || steps.stream()
                                    .skip(left == null ? 0 : left.index())
                                    .anyMatch(this::hasFailed),
                    "A workflow must not abort without a cause",
                    this,
                    before,
                    progress);
        }
        if (hasMoved) {
            stepStart = model.now();
        }
    }

    private static boolean isAborted(SagaProgress progress) {
        return !progress.undoBecause().isEmpty()
                || progress.phase() == SagaPhase.UNDOING
                || progress.phase() == SagaPhase.UNDONE;
    }

    private boolean isUndisturbed(Step step) {
        return !model.causes().hasFaultSince(stepStart)
                && !step.equals(removedStep)
                && lastFailure.equals(Instant.MIN)
                && switch (step.kind()) {
                    case SIGNAL -> false;
                    case CALL -> operationOf(step, false).failingCalls == 0;
                    case ASK ->
                        !model.has(Feature.ERASURE)
                                && model.entity(operationOf(step, false).target)
                                        .lastFailure
                                        .equals(Instant.MIN)
                                && !model.has(Feature.FAILING_RECOVERY);
                    case PAUSE, NOTHING -> true;
                };
    }

    /** Returns whether a step was rejected or has used up its attempts. A restart uses none. */
    private boolean hasFailed(Step step) {
        StepScript script = scripts.get(step.index());
        Operation forward = script.forward;
        long lostResults = model.cluster().faults().injected().stream()
                .filter(strike -> strike.kind() == InjectedFault.LOST_CALL_RESULT)
                .count();
        long failures = Math.min(forward.calls, forward.failingCalls + lostResults) + script.failures;
        return switch (step.kind()) {
            case ASK ->
                forward.input != null
                        && forward.input.attempts.stream().anyMatch(attempt -> attempt.outcome == Outcome.REJECT);
            case CALL -> (forward.calls > 0 && refuses(step)) || script.hasRefused || failures >= step.attempts();
            case NOTHING -> refuses(step);
            case PAUSE, SIGNAL -> false;
        };
    }

    /** Returns whether the run has had its signal, or no longer needs one. */
    boolean mayRejectSignal() {
        return signalsSent > 1 || mayHaveSkipped || isAborted(progress) || progress.isFinished();
    }

    private void onEffect(Step step, boolean isUndo) {
        operationOf(step, isUndo).hasTakenEffect = true;
        model.countIf(isUndo, RarePath.WORKFLOW_STEP_COMPENSATED);
        requireOfSaga(
                progress.phase() == (isUndo ? SagaPhase.UNDOING : SagaPhase.RUNNING)
                        && progress.step().equals(step.name()),
                "A step must take effect while the workflow is at that step",
                step);
        if (isUndo) {
            requireOfSaga(!step.hasEffect() || isDone(step), "Only a completed step may be compensated", step);
            steps.subList(step.index() + 1, steps.size()).forEach(this::requireCompensated);
        } else {
            steps.subList(0, step.index()).forEach(this::requireDone);
        }
    }

    /**
     * Checks the effects of a run that has just finished with this plan.
     *
     * @param discardedStep the step whose unstorable result an operator's undo may have discarded, or empty
     */
    void onFinished(Plan plan, String discardedStep) {
        model.count(progress.phase() == SagaPhase.DONE ? RarePath.WORKFLOW_DONE : RarePath.WORKFLOW_UNDONE);
        for (Step step : steps) {
            if (progress.phase() == SagaPhase.UNDONE) {
                requireCompensated(step);
            } else {
                requireDone(step);
                requireOfSaga(
                        !step.keepsResult()
                                || plan.kept().contains(step.index())
                                || step.name().equals(discardedStep)
                                || (step.equals(removedStep) && !isDone(step)),
                        "A result is lost",
                        step);
            }
        }
    }

    private boolean isDone(Step step) {
        return operationOf(step, false).hasTakenEffect;
    }

    private void requireDone(Step step) {
        requireOfSaga(
                !step.hasEffect() || isDone(step) || step.equals(removedStep),
                "A workflow must not leave out a step",
                step);
    }

    private void requireCompensated(Step step) {
        requireOfSaga(
                !isDone(step) || step.undoKind() == null || operationOf(step, true).hasTakenEffect,
                "Completed steps must be compensated, last one first",
                step);
    }

    private void requireOfSaga(boolean holds, String rule, Step step) {
        model.require(holds || mayHaveSkipped, rule, this, step, progress);
    }

    @Override
    public String toString() {
        return "run " + number + " of Flow [" + id + "]";
    }
}
