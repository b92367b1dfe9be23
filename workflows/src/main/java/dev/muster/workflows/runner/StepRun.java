package dev.muster.workflows.runner;

import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.workflows.limit.Permit;
import dev.muster.workflows.limit.RateLimits;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One {@link Saga} during a {@link Transition}: the workflow's own, or that of a branch. Both kinds take the same
 * inputs, so replies, calls, retries and unknown outcomes are handled in one way.
 */
abstract class StepRun<P> {
    private final Saga saga;
    private final SagaProgress previous;

    /** What the step function returned last in this transition. */
    private StepAction action = new StepAction.Nothing();

    /** The time that a resumed attempt has left, if the timeout of the interrupted one has just passed. */
    private @Nullable Duration remainingCallTime;

    /** The delay of the next attempt, if a rate limit or the service has just set it. */
    private @Nullable Duration retryDelay;

    /** The turn to which the delay belongs. */
    private int delayedTurn;

    /** The permit that has just arrived for the call of {@link #previous}. */
    private @Nullable Permit permit;

    StepRun(Saga saga) {
        this.saga = saga;
        this.previous = saga.progress();
    }

    /** Returns the name by which operators and messages refer to a branch. */
    static String pathOf(String step, String branchKey) {
        return branchKey.isEmpty() ? step : step + "/" + branchKey;
    }

    /** Returns the definition of the current step, or null if the workflow is at none or this release lacks it. */
    abstract @Nullable StepDefinition<P, ?> definition();

    /** Returns the text by which a reply or a call's result finds this run, as long as it stays at its current step. */
    abstract String tag();

    /** Returns the idempotency key of the current step or of its compensation. */
    abstract String idempotencyKey(SagaPhase phase);

    /** Returns the idempotency key as of the start of the transition. */
    abstract String previousIdempotencyKey();

    /** Returns the origin of the calls and the children of the current step. */
    abstract WorkflowOrigin origin();

    final String idempotencyKey() {
        return idempotencyKey(progress().phase());
    }

    final Saga saga() {
        return saga;
    }

    final SagaProgress progress() {
        return saga.progress();
    }

    /** Returns the progress as of the start of the transition. */
    final SagaProgress previous() {
        return previous;
    }

    final @Nullable Duration remainingCallTime() {
        return remainingCallTime;
    }

    final void setRemainingCallTime(Duration time) {
        remainingCallTime = time;
    }

    /** Returns the delay that replaces the backoff, or null if there is none or the run no longer waits for a retry. */
    final @Nullable Duration retryDelay() {
        SagaProgress current = progress();
        return current.awaited() == AwaitedInput.RETRY && current.turn() == delayedTurn ? retryDelay : null;
    }

    final void setRetryDelay(Duration delay) {
        retryDelay = delay;
        delayedTurn = progress().turn();
    }

    /** Stores that the call has yet to get its turn. The delay matters only if the limit's answer is lost. */
    final void awaitPermit() {
        saga.onCallQueued();
        setRetryDelay(RateLimits.MAX_ANSWER_TIME);
    }

    /** Runs the step function again, so that its call is stored as in flight and made with this permit. */
    final void admit(Permit granted) {
        permit = granted;
        saga.retryNow();
    }

    /** Returns the permit with which the current step has just been admitted, or null. */
    final @Nullable Permit permit() {
        return progress().turn() == previous.turn() ? permit : null;
    }

    /** Stores the wait of a call that has not been made, until the limit wakes it or the delay has passed. */
    final void postpone(LimitedCall call, Duration delay, long nowMillis) {
        setRetryDelay(delay);
        saga.onCallPostponed(call.limit().name(), call.isResumed(), nowMillis);
    }

    /** Returns a time that is at least as long as the wait for the next attempt. */
    final long longestWaitMillis() {
        Duration delay = retryDelay() == null && progress().waitsForLimit() ? RateLimits.MAX_SLEEP : retryDelay();
        return Math.max(saga.backoffMillis(), delay == null ? 0 : delay.toMillis());
    }

    final StepAction action() {
        return action;
    }

    final void setAction(StepAction newAction) {
        action = newAction;
    }
}
