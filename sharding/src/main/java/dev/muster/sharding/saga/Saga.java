package dev.muster.sharding.saga;

import dev.muster.membership.wire.Pure;
import dev.muster.membership.wire.Unicode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The way of one workflow through its steps:
 *
 * <pre>
 *   NEW --start--&gt; RUNNING --the last step worked--&gt; DONE
 *                     |
 *                  a step was refused, or given up
 *                     v
 *                  UNDOING --nothing is left to undo--&gt; UNDONE
 * </pre>
 *
 * <p>At each step its owner runs the step's function, which says what to {@linkplain #onStepActionStarted wait} for, and comes back with what has become of that. A
 * step is given up when its calls have failed too often, its deadline has passed, or a person wants so. If it is not clear whether it has worked, that is
 * found out first, by asking again.
 *
 * <p>Only the service can resolve a call with an unknown outcome. If the step's function stops returning the call, the
 * workflow is stuck. It is also stuck if a step has succeeded but its result cannot be put into the plan.
 *
 * <p>Steps are known by their names, as a release may have others than the one before. What comes next is the first step behind the last one done that is
 * not done itself. Where the code has no step of the name any more, the workflow is stuck until it has.
 *
 * <p>Not thread safe: the workflow's entity owns it.
 */
@Pure
public final class Saga {
    /** Reasons are truncated to this number of characters. */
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
    /** The function of the step is to be run now. */
    private boolean shouldRunStepFunction;

    /**
     * One that goes on from what is stored.
     *
     * @param policies the steps of this release, in their order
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

    /** What is to be stored. */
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

    /** Whether the function of the present step is to be run: that which undoes it, if the phase is {@link SagaPhase#UNDOING}. */
    public boolean shouldRunStepFunction() {
        return shouldRunStepFunction;
    }

    /** Begins with the first step. */
    public void start(long nowMillis) {
        phase = SagaPhase.RUNNING;
        advanceToNextStep(nowMillis);
    }

    /** The function of the present step was run, and it is to wait for something. */
    public void onStepActionStarted(AwaitedInput awaitedInput, long nowMillis) {
        if (mayStepHaveSucceeded() && awaitedInput != AwaitedInput.CALL) {
            recordFailure(
                    "the step [" + step + "] no longer makes its call, and an earlier attempt may have succeeded",
                    true);
            return;
        }
        shouldRunStepFunction = false;
        awaited = awaitedInput;
        boolean hasRecovered = isStuck && !isOutcomeUnknown; // otherwise that shows only when the call has returned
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

    /** The step's function has refused to go on. That says nothing about the outcome of an earlier attempt. */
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

    /** What a turn was about has worked. */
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

    /** What a turn was about was refused, so that it is clear that it has not worked. */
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
     * A call has failed, and it is not clear whether it has worked.
     *
     * @param failuresAtCallStart the number of failures when it began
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

    /** The function of the present step cannot be run. */
    public void onUserCodeFailed(String reason) {
        recordFailure(reason, true);
    }

    /**
     * The current step has succeeded, but its result cannot be put into the plan. The owner offers the result again
     * after each pause.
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

    /** The time has come for which a turn waits. */
    public void onWakeup(int stepTurn, long nowMillis) {
        if (isStale(stepTurn)) {
            return;
        }
        if (findPolicy(step) == null) {
            markStepMissing();
        } else if (awaited == AwaitedInput.RETRY || awaited == AwaitedInput.VALUE) {
            requestStepFunctionRun(); // a new release may no longer wait for the signal
        } else if (awaited == AwaitedInput.CALL) {
            onCallFailed(stepTurn, failures, "no answer in time");
        } else if (awaited == AwaitedInput.TIME) {
            onStepSucceeded(stepTurn, nowMillis);
        } else if (progress().hasUnstoredResult()) {
            failures++;
        }
    }

    /** The deadline of a turn has passed. */
    public void onStepDeadline(int stepTurn, String reason, long nowMillis) {
        if (!isStale(stepTurn) && phase == SagaPhase.RUNNING) {
            abort(reason, nowMillis);
        }
    }

    /** Takes back what is done, but not before it is clear what has become of the present step. */
    public void abort(String reason, long nowMillis) {
        boolean mayHaveTakenEffect = awaited == AwaitedInput.ANSWER || awaited == AwaitedInput.CALL || isOutcomeUnknown;
        if (!mayHaveTakenEffect) {
            onStepRejected(turn, reason, nowMillis);
        } else if (abortReason.isEmpty()) {
            abortReason = normalizeReason(reason);
        }
    }

    /** Gives up at a step that is known to have succeeded, so that it is compensated too. */
    public void abortAfterStepSucceeded(String reason, long nowMillis) {
        if (abortReason.isEmpty()) {
            abortReason = normalizeReason(reason);
        }
        onStepSucceeded(turn, nowMillis);
    }

    /** Whether the value that a step waits for may come now. It may come before the step. */
    public boolean acceptsSignal(String stepName) {
        return phase == SagaPhase.RUNNING
                && abortReason.isEmpty()
                && !stepsWithPendingResult.contains(stepName)
                && !completedSteps.contains(stepName)
                && (stepName.equals(step)
                        ? awaited != AwaitedInput.ANSWER && awaited != AwaitedInput.CALL && !isOutcomeUnknown
                        : indexOfStep(stepName) > indexOfStep(step));
    }

    /** That value has arrived and needs no further handling. */
    public void onSignal(String stepName, long nowMillis) {
        if (stepName.equals(step)) {
            onStepSucceeded(turn, nowMillis);
        } else {
            stepsWithPendingResult.add(stepName);
        }
    }

    /**
     * Whether a person may take the present step as done. Not while its answer is on its way in good order: that may be a refusal, which would come
     * after the next steps.
     */
    public boolean canSkipStep() {
        return isStuck || (awaited != AwaitedInput.ANSWER && awaited != AwaitedInput.CALL);
    }

    /** Tries again now. */
    public void retryNow() {
        requestStepFunctionRun();
    }

    /** In how many milliseconds the next attempt is to be. */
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

    /** It waits for the same as before, which comes again. */
    private void markStepMissing() {
        failures++;
        lastFailure = missingStepReason(step);
        isStuck = true;
    }

    /** What is wrong with a workflow at a step that the code does not have any more. */
    public static String missingStepReason(String step) {
        return "this release has no step [" + step + "]";
    }

    /** The first step behind the last known one that is done, and not done itself; null if there is none. */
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
