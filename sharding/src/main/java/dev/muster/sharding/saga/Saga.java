package dev.muster.sharding.saga;

import dev.muster.membership.wire.Pure;
import dev.muster.membership.wire.Unicode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that takes one workflow through its steps and, after an abort, back through their compensations.
 *
 * <pre>
 *   NEW --start--&gt; RUNNING --the last step succeeded--&gt; DONE
 *                     |
 *                  a step was rejected, or the workflow was aborted
 *                     v
 *                  UNDOING --nothing is left to compensate--&gt; UNDONE
 * </pre>
 *
 * <p>The {@code WorkflowRunner} creates an instance from the stored {@link SagaProgress} and passes it one input. While
 * {@link #shouldRunStepFunction()} is true, the runner runs the current step's function and reports the result, usually
 * through {@link #onStepActionStarted}. It then stores the new progress. Every change of step increments a sequence
 * number, the <em>turn</em>. Asynchronous inputs carry the turn that caused them, and those of an earlier turn are
 * ignored.
 *
 * <p>A workflow is aborted when a call has used up its attempts, when a step misses its deadline, or when an operator
 * requests it. If the current step may have taken effect, compensation starts only after its outcome is known, which
 * for a call means repeating it with the same idempotency key. Only the external service can resolve an unknown
 * outcome, so the workflow is stuck if the step function stops returning the call. It is also stuck if a step has
 * succeeded but its result cannot be stored in the plan.
 *
 * <p>Steps are identified by name, because a release may add, remove or reorder them. The next step is the first
 * uncompleted one after the most recently completed step. If the current step does not exist in this release, the
 * workflow is stuck until a release restores it or an operator skips it.
 *
 * <p>Not thread safe; confined to the workflow's entity.
 */
@Pure
public final class Saga {
    /** Failure and abort reasons are truncated to this number of characters. */
    public static final int MAX_REASON_LENGTH = 500;

    private static final long MAX_BACKOFF_MILLIS = 3_600_000;
    private static final int MAX_DOUBLINGS = 20;

    private final List<StepPolicy> policies;
    private SagaPhase phase;
    private String step;
    private AwaitedInput awaited;
    private int turn;
    private long sinceMillis;
    private int failures;
    private String lastFailure;
    private boolean isStuck;
    private boolean isOutcomeUnknown;
    private String abortReason;
    private final List<String> completedSteps;
    private final List<String> stepsWithPendingResult;
    private boolean shouldRunStepFunction;

    /**
     * Restores the state machine from its stored progress.
     *
     * @param policies the steps of this release, in the order of their declaration
     */
    public Saga(List<StepPolicy> policies, SagaProgress stored) {
        this.policies = policies;
        this.phase = stored.phase();
        this.step = stored.step();
        this.awaited = stored.awaited();
        this.turn = stored.turn();
        this.sinceMillis = stored.sinceMillis();
        this.failures = stored.failures();
        this.lastFailure = stored.trouble();
        this.isStuck = stored.isStuck();
        this.isOutcomeUnknown = stored.isUnclear();
        this.abortReason = stored.undoBecause();
        this.completedSteps = new ArrayList<>(stored.done());
        this.stepsWithPendingResult = new ArrayList<>(stored.early());
    }

    /** Returns the current state in the form in which it is stored. */
    public SagaProgress progress() {
        return new SagaProgress(
                phase,
                step,
                awaited,
                turn,
                sinceMillis,
                failures,
                lastFailure,
                isStuck,
                isOutcomeUnknown,
                abortReason,
                completedSteps,
                stepsWithPendingResult);
    }

    /**
     * Returns whether the caller must now run the current step's function or, in the phase {@link SagaPhase#UNDOING},
     * its compensation function.
     */
    public boolean shouldRunStepFunction() {
        return shouldRunStepFunction;
    }

    /** Starts the workflow at its first step. */
    public void start(long nowMillis) {
        phase = SagaPhase.RUNNING;
        advanceToNextStep(nowMillis);
    }

    /**
     * Records that the step function has returned an action for which the workflow has to wait. The workflow becomes
     * stuck instead if an earlier call may have succeeded and the action is no longer a call.
     */
    public void onStepActionStarted(AwaitedInput awaitedInput, long nowMillis) {
        if (mayStepHaveSucceeded() && awaitedInput != AwaitedInput.CALL) {
            recordFailure(
                    "the step [" + step + "] no longer makes its call, and an earlier attempt may have succeeded",
                    true);
            return;
        }
        shouldRunStepFunction = false;
        awaited = awaitedInput;
        // If the outcome is unknown, the workflow stays stuck until the call has returned.
        boolean hasRecovered = isStuck && !isOutcomeUnknown;
        if (hasRecovered && (abortReason.isEmpty() || awaitedInput == AwaitedInput.TIME)) {
            failures = 0;
            lastFailure = "";
            isStuck = false;
        }
        boolean hasEarlySignal = !isOutcomeUnknown && stepsWithPendingResult.remove(step);
        if (hasEarlySignal && awaitedInput == AwaitedInput.VALUE) {
            onStepSucceeded(turn, nowMillis);
        }
    }

    /**
     * Handles a step function that returned {@code refuse(...)}. If an earlier attempt may have succeeded, this does
     * not resolve its outcome, so the workflow is aborted but becomes stuck instead of compensating.
     */
    public void onRejectedByStepFunction(String reason, long nowMillis) {
        if (mayStepHaveSucceeded()) {
            abort(reason, nowMillis);
            recordFailure(
                    "an earlier attempt at [" + step + "] may have succeeded, and the step now refuses: " + reason,
                    true);
        } else {
            onStepRejected(turn, reason, nowMillis);
        }
    }

    private boolean mayStepHaveSucceeded() {
        return phase == SagaPhase.RUNNING && isOutcomeUnknown;
    }

    /**
     * Completes the current step or compensation and moves on. An aborted workflow starts compensating now, unless this
     * was its last step and has no compensation, in which case it completes normally.
     */
    public void onStepSucceeded(int stepTurn, long nowMillis) {
        if (isStale(stepTurn)) {
            return;
        }
        shouldRunStepFunction = false;
        if (phase == SagaPhase.UNDOING) {
            completedSteps.remove(step);
            compensatePreviousStep(nowMillis);
            return;
        }
        completedSteps.add(step);
        stepsWithPendingResult.remove(step);
        StepPolicy policy = findPolicy(step);
        boolean isLastStepWithoutCompensation = findNextStep() == null && (policy == null || !policy.hasCompensation());
        if (abortReason.isEmpty() || isLastStepWithoutCompensation) {
            abortReason = "";
            advanceToNextStep(nowMillis);
        } else {
            compensatePreviousStep(nowMillis);
        }
    }

    /**
     * Handles a rejection, which proves that the action had no effect. A rejected step starts the compensation, and a
     * rejected compensation makes the workflow stuck.
     */
    public void onStepRejected(int stepTurn, String reason, long nowMillis) {
        if (isStale(stepTurn)) {
            return;
        }
        if (phase == SagaPhase.UNDOING) {
            recordFailure(reason, true);
            return;
        }
        if (progress().hasUnstoredResult()) {
            recordFailure(
                    "the call of [" + step + "] succeeded, but was refused when it was repeated: " + reason, true);
            return;
        }
        if (abortReason.isEmpty()) {
            abortReason = normalizeReason(reason);
        }
        compensatePreviousStep(nowMillis);
    }

    /**
     * Handles a failed call whose outcome is unknown, and aborts the workflow if the step has used up its attempts.
     *
     * @param failuresAtCallStart the step's failure count when the attempt began, which ensures that an attempt that
     *     has already timed out is not counted twice
     */
    public void onCallFailed(int stepTurn, int failuresAtCallStart, String reason) {
        if (isStale(stepTurn) || awaited != AwaitedInput.CALL || failuresAtCallStart != failures) {
            return;
        }
        isOutcomeUnknown = true;
        StepPolicy policy = findPolicy(step);
        if (phase == SagaPhase.RUNNING
                && abortReason.isEmpty()
                && policy != null
                && failures + 1 >= policy.maxAttempts()) {
            abortReason = normalizeReason(reason);
        }
        recordFailure(
                reason,
                phase == SagaPhase.UNDOING
                        || !abortReason.isEmpty()
                        || progress().hasUnstoredResult());
    }

    /** Marks the workflow as stuck because the current step's function or its {@code keep} function has failed. */
    public void onUserCodeFailed(String reason) {
        recordFailure(reason, true);
    }

    /**
     * Marks the workflow as stuck because the current step has succeeded, but its result cannot be stored in the plan.
     * The runner tries to store the result again after each backoff.
     *
     * @param mayRepeatCall whether a call is repeated automatically if its result is lost in the meantime. The reply of
     *     an entity is never lost, because the receiver stores it
     */
    public void onResultNotStored(String reason, boolean mayRepeatCall) {
        AwaitedInput next = awaited == AwaitedInput.ANSWER
                ? AwaitedInput.ANSWER
                : mayRepeatCall ? AwaitedInput.RETRY : AwaitedInput.NONE;
        isOutcomeUnknown = true;
        if (!stepsWithPendingResult.contains(step)) {
            stepsWithPendingResult.add(step);
        }
        recordFailure(reason, true);
        awaited = next;
    }

    private void recordFailure(String reason, boolean marksStuck) {
        shouldRunStepFunction = false;
        failures++;
        lastFailure = normalizeReason(reason);
        isStuck = marksStuck;
        awaited = AwaitedInput.RETRY;
    }

    /** Handles the wake-up reminder, which marks the end of a pause or a backoff, or the timeout of a call. */
    public void onWakeup(int stepTurn, long nowMillis) {
        if (isStale(stepTurn)) {
            return;
        }
        if (findPolicy(step) == null) {
            markStepMissing();
        } else if (awaited == AwaitedInput.RETRY || awaited == AwaitedInput.VALUE) {
            requestStepFunctionRun(); // A new release may have changed a step that waits for a signal.
        } else if (awaited == AwaitedInput.CALL) {
            onCallFailed(stepTurn, failures, "no answer in time");
        } else if (awaited == AwaitedInput.TIME) {
            onStepSucceeded(stepTurn, nowMillis);
        } else if (progress().hasUnstoredResult()) {
            failures++;
        }
    }

    /**
     * Aborts the workflow because a step has missed its deadline. Does nothing if the workflow has already left that
     * step.
     */
    public void onStepDeadline(int stepTurn, String reason, long nowMillis) {
        if (!isStale(stepTurn) && phase == SagaPhase.RUNNING) {
            abort(reason, nowMillis);
        }
    }

    /**
     * Aborts the workflow. Compensation starts immediately, unless the current step may have taken effect; it then
     * starts once the step's outcome is known.
     */
    public void abort(String reason, long nowMillis) {
        boolean mayHaveTakenEffect = awaited == AwaitedInput.ANSWER || awaited == AwaitedInput.CALL || isOutcomeUnknown;
        if (!mayHaveTakenEffect) {
            onStepRejected(turn, reason, nowMillis);
        } else if (abortReason.isEmpty()) {
            abortReason = normalizeReason(reason);
        }
    }

    /** Aborts the workflow at a step that is known to have succeeded, so that this step is compensated too. */
    public void abortAfterStepSucceeded(String reason, long nowMillis) {
        if (abortReason.isEmpty()) {
            abortReason = normalizeReason(reason);
        }
        onStepSucceeded(turn, nowMillis);
    }

    /**
     * Returns whether the signal for the given step can be accepted now. A signal may arrive before the workflow
     * reaches its step.
     */
    public boolean acceptsSignal(String stepName) {
        return phase == SagaPhase.RUNNING
                && abortReason.isEmpty()
                && !stepsWithPendingResult.contains(stepName)
                && !completedSteps.contains(stepName)
                && (stepName.equals(step)
                        ? awaited != AwaitedInput.ANSWER && awaited != AwaitedInput.CALL && !isOutcomeUnknown
                        : indexOfStep(stepName) > indexOfStep(step));
    }

    /**
     * Handles a signal whose value needs no further processing. It completes the current step, or is recorded for a
     * later one.
     */
    public void onSignal(String stepName, long nowMillis) {
        if (stepName.equals(step)) {
            onStepSucceeded(turn, nowMillis);
        } else {
            stepsWithPendingResult.add(stepName);
        }
    }

    /**
     * Returns whether an operator may skip the current step. Unless the workflow is stuck, this is not allowed while a
     * message or call is in flight, because a rejection could then arrive after later steps have run.
     */
    public boolean canSkipStep() {
        return isStuck || (awaited != AwaitedInput.ANSWER && awaited != AwaitedInput.CALL);
    }

    public void retryNow() {
        requestStepFunctionRun();
    }

    /**
     * Returns the delay before the next attempt. It doubles with each failure up to one hour, but is never less than
     * the step's first backoff.
     */
    public long backoffMillis() {
        StepPolicy policy = findPolicy(step);
        long firstBackoffMillis = policy == null ? 1000 : policy.firstBackoffMillis();
        long doubledMillis =
                Math.min(firstBackoffMillis, MAX_BACKOFF_MILLIS) << Math.min(Math.max(0, failures - 1), MAX_DOUBLINGS);
        return Math.max(firstBackoffMillis, Math.min(doubledMillis, MAX_BACKOFF_MILLIS));
    }

    private boolean isStale(int stepTurn) {
        return stepTurn != turn || phase == SagaPhase.DONE || phase == SagaPhase.UNDONE;
    }

    private void advanceToNextStep(long nowMillis) {
        StepPolicy next = findNextStep();
        if (next == null) {
            finish(SagaPhase.DONE, nowMillis);
        } else {
            enterStep(next.name(), nowMillis);
        }
    }

    private void compensatePreviousStep(long nowMillis) {
        phase = SagaPhase.UNDOING;
        while (!completedSteps.isEmpty()) {
            String last = completedSteps.get(completedSteps.size() - 1);
            StepPolicy policy = findPolicy(last);
            if (policy == null || policy.hasCompensation()) {
                enterStep(last, nowMillis);
                return;
            }
            completedSteps.remove(last);
        }
        finish(SagaPhase.UNDONE, nowMillis);
    }

    private void finish(SagaPhase finalPhase, long nowMillis) {
        resetForStep("", nowMillis);
        phase = finalPhase;
        awaited = AwaitedInput.NONE;
    }

    private void enterStep(String stepName, long nowMillis) {
        resetForStep(stepName, nowMillis);
        requestStepFunctionRun();
    }

    private void resetForStep(String stepName, long nowMillis) {
        step = stepName;
        turn++;
        sinceMillis = nowMillis;
        failures = 0;
        lastFailure = "";
        isStuck = false;
        isOutcomeUnknown = false;
        shouldRunStepFunction = false;
    }

    private void requestStepFunctionRun() {
        shouldRunStepFunction = findPolicy(step) != null;
        if (!shouldRunStepFunction) {
            awaited = AwaitedInput.RETRY;
            markStepMissing();
        }
    }

    /**
     * Marks the workflow as stuck at a step that this release lacks. The awaited input is left unchanged, because it
     * will be delivered again.
     */
    private void markStepMissing() {
        failures++;
        lastFailure = missingStepReason(step);
        isStuck = true;
    }

    /** Returns the failure reason for a workflow that is at a step that this release lacks. */
    public static String missingStepReason(String step) {
        return "this release has no step [" + step + "]";
    }

    /**
     * Returns the first uncompleted step after the most recently completed step that this release still has, or null if
     * there is none.
     */
    private @Nullable StepPolicy findNextStep() {
        int index = -1;
        for (int last = completedSteps.size() - 1; last >= 0 && index < 0; last--) {
            index = indexOfStep(completedSteps.get(last));
        }
        return policies.subList(index + 1, policies.size()).stream()
                .filter(policy -> !completedSteps.contains(policy.name()))
                .findFirst()
                .orElse(null);
    }

    private @Nullable StepPolicy findPolicy(String stepName) {
        int index = indexOfStep(stepName);
        return index < 0 ? null : policies.get(index);
    }

    private int indexOfStep(String stepName) {
        for (int index = 0; index < policies.size(); index++) {
            if (policies.get(index).name().equals(stepName)) {
                return index;
            }
        }
        return -1;
    }

    private static String normalizeReason(String reason) {
        return reason.isBlank() ? "no reason was given" : Unicode.truncate(reason, MAX_REASON_LENGTH);
    }
}
