package dev.muster.workflows.saga;

import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.wire.Pure;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.UndoContext.Cause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that takes one workflow through its {@link StepGraph} and, after an abort, back through the
 * compensations of its completed steps. Each branch of a step is a saga too, with a graph of one step.
 *
 * <pre>
 *   NEW --start--&gt; RUNNING --the last step succeeded--&gt; DONE
 *                   |   ^                                 |
 *        a step failed  its detour is taken        the parent undoes it
 *                   v   |                                 |
 *                  UNDOING &lt;------------------------------+
 *                     +--nothing is left to compensate--&gt; UNDONE
 * </pre>
 *
 * <p>A {@code Transition} creates an instance from the stored state and passes it one input. While
 * {@link #shouldRunStepFunction()} is true, it runs the current step's function and reports the result, usually through
 * {@link #onStepActionStarted}. It then stores the new state. Every change of step increments a sequence number, the
 * <em>turn</em>. Asynchronous inputs carry the turn that caused them, and those of an earlier turn are ignored.
 *
 * <p>A step <em>fails</em> when it is rejected, uses up its attempts or misses its deadline. If the step has a
 * <em>detour</em> for that failure, the workflow continues there; otherwise it is aborted, as it is on request. If the
 * step may have taken effect, neither happens until its outcome is known, which for a call means repeating it with the
 * same idempotency key. Only the external service can resolve an unknown outcome, so the workflow is stuck if the step
 * function stops returning the call. It is also stuck if a step has succeeded but its result cannot be stored in the
 * plan. A step that has partly taken effect, or whose compensation is safe without knowing, is compensated before its
 * detour is taken.
 *
 * <p>Steps are identified by name, because a release may add, remove or reorder them. The {@link Route} finds the next
 * step, and a completed step that it leads to again runs in a new <em>pass</em>. If the route leaves the next step
 * open, the workflow is stuck <em>between steps</em>. It is also stuck if the current step does not exist in this
 * release. Either lasts until another release resolves it or an operator skips the step.
 *
 * <p>Not thread safe; confined to the workflow's entity.
 */
@Pure
public final class Saga {
    public static final int MAX_REASON_LENGTH = WorkflowRuntime.MAX_REASON_LENGTH;

    /** Shorter than the default retention of idempotency keys, so that an entity still recognizes the next attempt. */
    public static final Duration MAX_BACKOFF = Duration.ofMinutes(30);

    /** Begins the marks of {@link #recordUndo}. It is part of the storage format. */
    private static final String UNDO_MARK = "\0undo ";

    private final StepGraph graph;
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
    private FlowState flow;
    private SagaHistory history;
    private Route route;
    private int otherFailures;
    private Function<String, NextStep> lookahead = NextStep::at;
    private Supplier<List<String>> stepsWithStandingBranches = List::of;
    private final List<String> abandonedSteps = new ArrayList<>();
    private boolean shouldRunStepFunction;

    /** A transition reads the progress dozens of times between two changes. It may be outdated. */
    private SagaProgress lastProgress;

    /** Restores a saga that has no loops, detours or branches. */
    public Saga(StepGraph graph, SagaProgress stored, int otherFailures) {
        this(graph, stored, FlowState.EMPTY, SagaHistory.EMPTY, RouteState.UNKNOWN, otherFailures);
    }

    /** Restores the state machine from its stored state. */
    public Saga(
            StepGraph graph,
            SagaProgress stored,
            FlowState flow,
            SagaHistory history,
            RouteState route,
            int otherFailures) {
        this.route = Route.restore(graph, route, stored, flow);
        this.otherFailures = otherFailures;
        this.graph = graph;
        this.flow = flow;
        this.history = history;
        this.lastProgress = stored;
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
        assert step.isEmpty() || phase == SagaPhase.RUNNING || phase == SagaPhase.UNDOING : step;
        assert phase != SagaPhase.UNDONE || completedSteps.isEmpty() : completedSteps;
        if (!isCurrent(lastProgress)) {
            lastProgress = createProgress();
        }
        assert lastProgress.equals(createProgress()) : lastProgress;
        return lastProgress;
    }

    private boolean isCurrent(SagaProgress progress) {
        return progress.phase() == phase
                && progress.step().equals(step)
                && progress.awaited() == awaited
                && progress.turn() == turn
                && progress.sinceMillis() == sinceMillis
                && progress.failures() == failures
                && progress.trouble().equals(lastFailure)
                && progress.isStuck() == isStuck
                && progress.isUnclear() == isOutcomeUnknown
                && progress.undoBecause().equals(abortReason)
                && completedSteps.equals(progress.done())
                && stepsWithPendingResult.equals(progress.early());
    }

    private SagaProgress createProgress() {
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

    public FlowState flow() {
        return flow;
    }

    /** Replaces the flow state after a change to its branches, signals or parent. */
    public void setFlow(FlowState newFlow) {
        flow = newFlow;
        dropUndoDataIfFinal();
    }

    public RouteState route() {
        return route.toStored(step);
    }

    /** Returns how many failures of the current step were not attempts at its call. */
    public int otherFailures() {
        return otherFailures;
    }

    /**
     * Sets the function that evaluates the condition or the choice of a later step. It returns the step itself if that
     * would act, and otherwise the step that would follow.
     */
    public void setLookahead(Function<String, NextStep> function) {
        lookahead = function;
    }

    /** Sets the function that lists the failed steps with branches whose effect must not be repeated. */
    public void setStepsWithStandingBranches(Supplier<List<String>> function) {
        stepsWithStandingBranches = function;
    }

    /** Returns the steps whose standing branches an operator has given up, by a skip to their replacement. */
    public List<String> abandonedSteps() {
        return List.copyOf(abandonedSteps);
    }

    /** Returns whether the current step has gone so far that its condition must not be evaluated again. */
    public boolean isPastCondition() {
        return isOutcomeUnknown || route.isWaiting() || (awaited == AwaitedInput.CALL && !shouldRunStepFunction);
    }

    /** Sets whether the current step has begun to wait for a signal. */
    public void setWaiting(boolean waits) {
        route.setWaiting(waits);
    }

    public SagaHistory history() {
        return history;
    }

    /** Adds an entry for the current step to the history. */
    public void addHistoryEntry(String text, long nowMillis) {
        int pass = flow.passOf(step);
        history = history.withEntry(nowMillis, step, pass == 1 ? text : "pass " + pass + ": " + text);
    }

    /** Returns whether the current step has failed or the workflow was aborted, so that no new work may start. */
    public boolean isFailing() {
        return !abortReason.isEmpty() || flow.detour() != null;
    }

    /** Returns the failure that is being resolved or compensated. */
    public SagaHistory.Failure failure() {
        SagaHistory.Failure failure = history.failure();
        return failure != null && (flow.detour() != null || failure.reason().equals(abortReason))
                ? failure
                : new SagaHistory.Failure(Cause.UNKNOWN, "", abortReason);
    }

    /** Returns whether the workflow may run further steps, as opposed to only compensations. */
    public boolean canContinue() {
        return abortReason.isEmpty() && phase != SagaPhase.DONE && phase != SagaPhase.UNDONE;
    }

    /** Starts the workflow at its first step. */
    public void start(long nowMillis) {
        phase = SagaPhase.RUNNING;
        addHistoryEntry("started", nowMillis);
        leaveStep(null, nowMillis);
    }

    /**
     * Records that the step function has returned an action for which the workflow has to wait. The workflow becomes
     * stuck instead if an earlier call may have succeeded and the action is no longer a call.
     */
    public void onStepActionStarted(AwaitedInput awaitedInput, long nowMillis) {
        if (mayStepHaveSucceeded() && awaitedInput != AwaitedInput.CALL) {
            markStuck(
                    "the step [" + step + "] no longer makes its call, and an earlier attempt may have succeeded",
                    AwaitedInput.RETRY);
            return;
        }
        shouldRunStepFunction = false;
        awaited = awaitedInput;
        // If the outcome is unknown, the workflow stays stuck until the call has returned.
        boolean hasRecovered = isStuck && !isOutcomeUnknown;
        if (hasRecovered && (!isFailing() || awaitedInput == AwaitedInput.TIME)) {
            failures = 0;
            otherFailures = 0;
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
     * not resolve its outcome, so the workflow is aborted but becomes stuck, unless the step can be compensated without
     * knowing.
     */
    public void onRejectedByStepFunction(String reason, long nowMillis) {
        if (mayStepHaveSucceeded()) {
            markFailed(Cause.REFUSED, reason, nowMillis);
            markStuck(
                    "an earlier attempt at [" + step + "] may have succeeded, and the step now refuses: " + reason,
                    AwaitedInput.RETRY);
            endFailedStepIfResolved(nowMillis);
        } else {
            onStepRejected(turn, reason, nowMillis);
        }
    }

    private boolean mayStepHaveSucceeded() {
        return phase == SagaPhase.RUNNING && isOutcomeUnknown;
    }

    /** Completes the current step or compensation, and continues with the step's usual successor. */
    public void onStepSucceeded(int stepTurn, long nowMillis) {
        onStepSucceeded(stepTurn, null, nowMillis);
    }

    /**
     * Completes the current step or compensation and moves on. A step that has failed, but succeeded after all, does
     * not take its detour. An aborted workflow starts compensating now, unless this step has no compensation and no
     * later step would act, in which case it completes normally.
     *
     * @param target the step that a signal has selected; null for the usual successor
     */
    public void onStepSucceeded(int stepTurn, @Nullable String target, long nowMillis) {
        if (isStale(stepTurn)) {
            return;
        }
        shouldRunStepFunction = false;
        if (phase == SagaPhase.UNDOING) {
            addHistoryEntry("compensated", nowMillis);
            completedSteps.remove(step);
            endFailedStep(nowMillis);
            return;
        }
        addHistoryEntry("completed", nowMillis);
        completedSteps.add(step);
        stepsWithPendingResult.remove(step);
        flow = flow.withDetour(null);
        ParentLink parent = flow.parent();
        if (!abortReason.isEmpty() && (hasCompensation(step) || (parent != null && parent.isUndoRequested()))) {
            compensatePreviousStep(nowMillis);
            return;
        }
        if (flow.fanOuts().containsKey(step) && graph.isRepeatable(step)) {
            flow = flow.withoutFanOut(step); // A loop runs in constant space.
        }
        leaveStep(target, nowMillis);
    }

    /** Leaves a skipped step that has had no effect. It does not count as completed, so it is never compensated. */
    public void onSkippedWithoutEffect(long nowMillis) {
        stepsWithPendingResult.remove(step);
        abandonPass();
        leaveStep(null, nowMillis);
    }

    /** Leaves a skipped step that has had no effect for a target that leads back to it, so that it then runs again. */
    public void onSkippedForNow(String target, long nowMillis) {
        flow = flow.withDetour(target);
        endFailedStep(nowMillis);
    }

    /** Leaves a step whose condition is false. It does not count as completed, so it is never compensated. */
    public void onConditionFalse(long nowMillis) {
        addHistoryEntry("skipped, because its condition is false", nowMillis);
        stepsWithPendingResult.remove(step);
        abandonPass();
        route.onStepPassed(step, graph.successorOf(step), true);
        enterNextStep(nowMillis);
    }

    /** Leaves a {@code choose} step for the step that its function has returned. */
    public void onChoice(String target, long nowMillis) {
        addHistoryEntry(target.equals(StepGraph.END) ? "chose to end" : "chose [" + target + "]", nowMillis);
        leaveStep(target, nowMillis);
    }

    /**
     * Handles a rejection, which proves that the action had no effect. A rejected step has failed, and a rejected
     * compensation makes the workflow stuck.
     */
    public void onStepRejected(int stepTurn, String reason, long nowMillis) {
        if (isStale(stepTurn)) {
            return;
        }
        if (phase == SagaPhase.UNDOING) {
            markStuck(reason, AwaitedInput.RETRY);
        } else if (progress().hasUnstoredResult()) {
            markStuck(
                    "the call of [" + step + "] succeeded, but was refused when it was repeated: " + reason,
                    AwaitedInput.RETRY);
        } else {
            failWithoutEffect(Cause.REFUSED, reason, nowMillis);
        }
    }

    /** Handles a message that has run, but whose reply is lost. Only an operator can tell what it has done. */
    public void onReplyLost(int stepTurn, String reason) {
        if (!isStale(stepTurn)) {
            isOutcomeUnknown |= phase == SagaPhase.RUNNING;
            markStuck(reason, AwaitedInput.NONE);
        }
    }

    /** Ends the current step, which is known to have had no effect or to have been reversed already. */
    public void failWithoutEffect(Cause cause, String reason, long nowMillis) {
        markFailed(cause, reason, nowMillis);
        endFailedStep(nowMillis);
    }

    /**
     * Handles a failed attempt at a call. The step has failed if it has used up its attempts.
     *
     * @param failuresAtCallStart the step's failure count when the attempt began, which ensures that an attempt that
     *     has already timed out is not counted twice
     * @param hadNoEffect whether this attempt is known to have had no effect. That says nothing about earlier ones
     */
    public void onCallFailed(
            int stepTurn, int failuresAtCallStart, String reason, boolean hadNoEffect, long nowMillis) {
        if (isStale(stepTurn) || awaited != AwaitedInput.CALL || failuresAtCallStart != failures) {
            return;
        }

        isOutcomeUnknown |= !hadNoEffect;
        StepPolicy policy = graph.find(step);
        boolean isLastAttempt =
                phase == SagaPhase.RUNNING && policy != null && failures - otherFailures + 1 >= policy.maxAttempts();
        recordFailure(
                reason,
                phase == SagaPhase.UNDOING
                        || isLastAttempt
                        || isFailing()
                        || progress().hasUnstoredResult());
        if (isLastAttempt) {
            markFailed(Cause.RETRIES_EXHAUSTED, reason, nowMillis);
        }
        if (phase == SagaPhase.RUNNING && isFailing()) {
            endFailedStepIfResolved(nowMillis);
        }
    }

    /** Holds back the call that the step function has just returned, until its rate limit has given it a turn. */
    public void onCallQueued() {
        awaited = AwaitedInput.RETRY;
    }

    /**
     * Handles an attempt that was not made, because its rate limit has not admitted it. That is no failure.
     *
     * @param wasInterrupted whether an earlier instance may have made the attempt
     */
    public void onCallPostponed(String limitName, boolean wasInterrupted, long nowMillis) {
        isOutcomeUnknown |= wasInterrupted;
        awaited = AwaitedInput.RETRY;
        lastFailure =
                normalizeReason(SagaProgress.withLimitWait(limitName, SagaProgress.withoutLimitWait(lastFailure)));
        if (phase == SagaPhase.RUNNING && isFailing()) {
            endFailedStepIfResolved(nowMillis);
        }
    }

    /** Runs the step function again for an attempt that a restart has interrupted. That does not count as a failure. */
    public void onCallInterrupted() {
        isOutcomeUnknown = true;
        requestStepFunctionRun();
    }

    /**
     * Shows the state of the current step's branches as the step's own.
     *
     * @param failure the failure of a branch; empty if none has failed
     */
    public void onBranchesPending(int branchFailures, String failure, boolean isAnyStuck) {
        failures = branchFailures;
        lastFailure = Unicode.truncate(failure, MAX_REASON_LENGTH);
        isStuck = isAnyStuck;
    }

    /** Ends a step that has failed, after all its branches are resolved. Those that took effect are compensated. */
    public void onBranchesFailed(long nowMillis) {
        compensateCurrentStep(nowMillis);
    }

    /** Marks the workflow as stuck because the current step's function or its {@code keep} function has failed. */
    public void onUserCodeFailed(String reason) {
        markStuck(reason, AwaitedInput.RETRY);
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
        markStuck(reason, next);
    }

    /** Records a failure that does not use up an attempt at a call. */
    private void markStuck(String reason, AwaitedInput next) {
        otherFailures++;
        recordFailure(reason, true);
        awaited = next;
    }

    private void recordFailure(String reason, boolean marksStuck) {
        shouldRunStepFunction = false;
        failures++;
        lastFailure = normalizeReason(SagaProgress.asFailure(reason));
        isStuck = marksStuck;
        awaited = AwaitedInput.RETRY;
    }

    /** Handles the wake-up reminder, which marks the end of a pause or a backoff, or the timeout of a call. */
    public void onWakeup(int stepTurn, long nowMillis) {
        if (isStale(stepTurn)) {
            return;
        }
        if (progress().isBetweenSteps()) {
            enterNextStep(nowMillis);
        } else if (graph.find(step) == null) {
            markStepMissing();
        } else if (awaited == AwaitedInput.RETRY || awaited == AwaitedInput.VALUE) {
            requestStepFunctionRun(); // A new release may have changed a step that waits for a signal.
        } else if (awaited == AwaitedInput.CALL) {
            onCallFailed(stepTurn, failures, "no answer in time", false, nowMillis);
        } else if (awaited == AwaitedInput.TIME) {
            onStepSucceeded(stepTurn, nowMillis);
        } else if (progress().hasUnstoredResult()) {
            markStuck(lastFailure, awaited);
        }
    }

    /** Fails a step that has missed its deadline. Does nothing if the workflow has already left that step. */
    public void onStepDeadline(int stepTurn, String reason, long nowMillis) {
        if (!isStale(stepTurn) && phase == SagaPhase.RUNNING) {
            fail(Cause.TIMED_OUT, reason, nowMillis);
        }
    }

    /**
     * Fails the current step. The workflow takes the step's detour or starts compensating immediately, unless the step
     * may have taken effect; it then does so once the step's outcome is known. A completed workflow is reopened, which
     * only its parent may do.
     */
    public void fail(Cause cause, String reason, long nowMillis) {
        markFailed(cause, reason, nowMillis);
        if (phase == SagaPhase.DONE || progress().isBetweenSteps()) {
            compensatePreviousStep(nowMillis);
        } else if (phase == SagaPhase.RUNNING) {
            endFailedStepIfResolved(nowMillis);
        }
    }

    /** Fails a step that is known to have succeeded, so that this step is compensated too. */
    public void failAfterStepSucceeded(Cause cause, String reason, long nowMillis) {
        markFailed(cause, reason, nowMillis);
        if (flow.detour() == null) {
            onStepSucceeded(turn, nowMillis);
        } else {
            compensateCurrentStep(nowMillis);
        }
    }

    /** Decides between a detour and an abort. The first failure of a step decides, but a request overrides a detour. */
    private void markFailed(Cause cause, String reason, long nowMillis) {
        boolean isRequest = cause == Cause.REQUESTED || cause == Cause.PARENT;
        if (!abortReason.isEmpty() || (flow.detour() != null && !isRequest)) {
            return;
        }
        StepPolicy policy = graph.find(step);
        String detour = policy == null ? null : policy.edges().detours().get(cause);
        flow = flow.withDetour(detour);
        if (detour != null) {
            route.onDetourPending(step, detour);
        }
        abortReason = detour == null ? normalizeReason(reason) : "";
        history = history.withFailure(new SagaHistory.Failure(cause, step, normalizeReason(reason)));
        addHistoryEntry(describe(cause) + ": " + normalizeReason(reason), nowMillis);
    }

    private static String describe(Cause cause) {
        return switch (cause) {
            case REFUSED -> "refused";
            case TIMED_OUT -> "timed out";
            case RETRIES_EXHAUSTED -> "retries exhausted";
            case REQUESTED -> "undo requested";
            case PARENT -> "undo requested by the parent";
            case UNKNOWN -> "aborted";
        };
    }

    private void endFailedStepIfResolved(long nowMillis) {
        StepPolicy policy = graph.find(step);
        if (awaited != AwaitedInput.ANSWER && awaited != AwaitedInput.CALL && !isOutcomeUnknown) {
            endFailedStep(nowMillis);
        } else if (awaited != AwaitedInput.ANSWER
                && policy != null
                && policy.canUndoUnknownOutcome()
                && !progress().hasUnstoredResult()) {
            compensateCurrentStep(nowMillis);
        }
    }

    /** Compensates a step that has failed but may have taken effect, at least in part. */
    private void compensateCurrentStep(long nowMillis) {
        stepsWithPendingResult.remove(step);
        if (hasCompensation(step)) {
            completedSteps.add(step);
            phase = SagaPhase.UNDOING;
            enterStep(step, nowMillis);
        } else {
            endFailedStep(nowMillis);
        }
    }

    /** Leaves a step of which no effect remains. */
    private void endFailedStep(long nowMillis) {
        flow = flow.withoutFanOut(step);
        String detour = flow.detour();
        if (detour == null) {
            compensatePreviousStep(nowMillis);
            return;
        }
        stepsWithPendingResult.remove(step);
        flow = flow.withDetour(null).withNextPass(step);
        history = history.withFailure(null);
        phase = SagaPhase.RUNNING;
        route.onDetour(step, detour);
        enterNextStep(nowMillis);
    }

    /**
     * Returns whether the signal for the given step can be accepted now. A signal may arrive before the workflow
     * reaches its step.
     */
    public boolean acceptsSignal(String stepName) {
        if (!canContinue() || stepsWithPendingResult.contains(stepName) || isCompletedForGood(stepName)) {
            return false;
        }
        String detour = flow.detour();
        if (phase == SagaPhase.UNDOING && detour != null) {
            return detour.equals(stepName) || (!detour.equals(StepGraph.END) && graph.canReach(detour, stepName));
        }
        if (progress().isBetweenSteps()) {
            return true; // An operator may name any step.
        }
        return stepName.equals(step)
                ? awaited != AwaitedInput.ANSWER && awaited != AwaitedInput.CALL && !isOutcomeUnknown
                : graph.canReach(step, stepName);
    }

    /** Returns whether a step has completed or was passed, and will not run again. */
    public boolean isCompletedForGood(String stepName) {
        return route.isPassedForGood(stepName);
    }

    /**
     * Handles a signal whose value needs no further processing. It completes the current step, or is recorded for a
     * later one.
     */
    public void onSignal(String stepName, long nowMillis) {
        if (stepName.equals(step) && phase == SagaPhase.RUNNING && !progress().isBetweenSteps()) {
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

    /** Returns whether a skip has to name the next step. */
    public boolean needsTarget() {
        return progress().isBetweenSteps()
                || (phase == SagaPhase.RUNNING && canContinue() && !route.hasOneSuccessor(step));
    }

    /** Sets the step that follows the current one, and continues there if the workflow is between steps. */
    public void nameTarget(String target, long nowMillis) {
        route.nameTarget(target);
        if (progress().isBetweenSteps()) {
            enterNextStep(nowMillis);
        }
    }

    public void retryNow() {
        requestStepFunctionRun();
    }

    /**
     * Returns the delay before the next attempt. It doubles with each failure up to one hour, but is never less than
     * the step's first backoff.
     */
    public long backoffMillis() {
        StepPolicy policy = graph.find(step);
        long firstBackoffMillis = policy == null ? 1000 : policy.firstBackoffMillis();
        return firstBackoffMillis >= MAX_BACKOFF.toMillis()
                ? firstBackoffMillis
                : Backoff.between(Duration.ofMillis(firstBackoffMillis), MAX_BACKOFF)
                        .delay(failures)
                        .toMillis();
    }

    private boolean isStale(int stepTurn) {
        return stepTurn != turn || phase == SagaPhase.DONE || phase == SagaPhase.UNDONE;
    }

    /** Gives the next round of a loop its own key, if a service may have seen that of this one. */
    private void abandonPass() {
        if (failures > 0 && graph.isRepeatable(step)) {
            flow = flow.withNextPass(step);
        }
    }

    private void leaveStep(@Nullable String chosen, long nowMillis) {
        route.onStepPassed(step, chosen, false);
        enterNextStep(nowMillis);
    }

    private void enterNextStep(long nowMillis) {
        if (!abortReason.isEmpty() && route.mustActAfter(step)) {
            compensatePreviousStep(nowMillis);
            return;
        }
        Route advanced = route.copy();
        NextStep found = abortReason.isEmpty() ? advanced.advance(step) : advanced.advanceToAction(step, lookahead);
        String next = found.step();
        if (next == null) {
            stopBetweenSteps(found.problem(), nowMillis);
            return;
        }
        if (!abortReason.isEmpty() && !next.equals(StepGraph.END)) {
            compensatePreviousStep(nowMillis);
            return;
        }
        List<String> replaced = new ArrayList<>(stepsWithStandingBranches.get());
        replaced.removeIf(failed -> abandonedSteps.contains(failed) || !route.isRedirectedFrom(failed, step, next));
        if (!replaced.isEmpty() && !route.isTargetNamed()) {
            stopBetweenSteps(
                    "this release leads to [" + next + "] instead of " + replaced
                            + ", whose branches have partly taken effect and might be repeated",
                    nowMillis);
            return;
        }
        abandonedSteps.addAll(replaced);
        route = advanced;
        abortReason = "";
        history = history.withFailure(null);
        if (next.equals(StepGraph.END)) {
            finish(SagaPhase.DONE, nowMillis);
            return;
        }
        if (completedSteps.remove(next)) {
            flow = flow.withNextPass(next).withoutFanOut(next);
        }
        enterStep(next, nowMillis);
    }

    private void stopBetweenSteps(String problem, long nowMillis) {
        if (!progress().isBetweenSteps()) {
            resetForStep(step, nowMillis);
        }
        String remedy = abortReason.isEmpty()
                ? "; name the next step with skip, or undo the workflow"
                : "; skip to the end to complete the workflow, or undo it";
        markStuck(Unicode.truncate(problem, MAX_REASON_LENGTH - remedy.length()) + remedy, AwaitedInput.NONE);
    }

    /** Returns the completed steps that the current failure has yet to compensate, in that order. */
    public List<String> stepsToCompensate() {
        List<String> steps = new ArrayList<>(completedSteps);
        steps.removeIf(name ->
                flow.detour() == null ? graph.find(name) != null && !hasCompensation(name) : !name.equals(step));
        Collections.reverse(steps);
        return steps;
    }

    /**
     * Records that a step which has taken effect declares a compensation, so that a later release cannot drop it silently.
     *
     * @param branchKey the name of a branch of a {@code parallel} step; empty for any other step and all its items
     */
    public void recordUndo(String stepName, String branchKey) {
        if (!isFinal() && !hadUndo(stepName, branchKey)) {
            stepsWithPendingResult.add(undoMark(stepName, branchKey));
        }
    }

    /** Returns whether this release or an earlier one has {@linkplain #recordUndo recorded} a compensation. */
    public boolean hadUndo(String stepName, String branchKey) {
        return !stepsWithPendingResult.isEmpty()
                && (stepsWithPendingResult.contains(undoMark(stepName, ""))
                        || stepsWithPendingResult.contains(undoMark(stepName, branchKey)));
    }

    private static String undoMark(String stepName, String branchKey) {
        return UNDO_MARK + stepName + "\0" + branchKey;
    }

    private boolean hasCompensation(String stepName) {
        StepPolicy policy = graph.find(stepName);
        FanOutState fanOut = flow.fanOuts().get(stepName);
        if (fanOut == null) {
            return policy != null && (policy.hasCompensation() || hadUndo(stepName, ""));
        }
        return fanOut.completed().stream()
                .anyMatch(branch -> !branch.childType().isEmpty()
                        || mayDeclareCompensation(policy, fanOut.keys().get(branch.index()))
                        || hadUndo(stepName, fanOut.keys().get(branch.index())));
    }

    /** A step or branch that this release lacks may have had a compensation, which must not be dropped silently. */
    private static boolean mayDeclareCompensation(@Nullable StepPolicy policy, String branchKey) {
        return policy == null
                || policy.hasCompensation()
                || !(policy.parallelBranches().isEmpty()
                        || policy.parallelBranches().contains(branchKey));
    }

    private void compensatePreviousStep(long nowMillis) {
        phase = SagaPhase.UNDOING;
        while (!completedSteps.isEmpty()) {
            String last = completedSteps.get(completedSteps.size() - 1);
            if (graph.find(last) == null || hasCompensation(last)) {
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
        addHistoryEntry(finalPhase == SagaPhase.DONE ? "done" : "undone", nowMillis);
        dropUndoDataIfFinal();
    }

    private boolean isFinal() {
        return phase == SagaPhase.UNDONE || (phase == SagaPhase.DONE && !flow.isHeldByParent());
    }

    private void dropUndoDataIfFinal() {
        if (isFinal()) {
            flow = flow.withoutFanOuts();
            stepsWithPendingResult.removeIf(entry -> entry.startsWith(UNDO_MARK));
        }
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
        otherFailures = 0;
        lastFailure = "";
        isStuck = false;
        isOutcomeUnknown = false;
        shouldRunStepFunction = false;
    }

    private void requestStepFunctionRun() {
        lastFailure = SagaProgress.withoutLimitWait(lastFailure);
        shouldRunStepFunction = graph.find(step) != null;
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
        markStuck(missingStepReason(step), awaited);
    }

    /** Returns the failure reason for a workflow that is at a step that this release lacks. */
    public static String missingStepReason(String step) {
        return "this release has no step [" + step + "]";
    }

    private static String normalizeReason(String reason) {
        return reason.isBlank() ? "no reason was given" : Unicode.truncate(reason, MAX_REASON_LENGTH);
    }
}
