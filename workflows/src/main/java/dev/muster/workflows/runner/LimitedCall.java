package dev.muster.workflows.runner;

import dev.muster.entities.behavior.PipeSink;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Workflow;
import dev.muster.workflows.limit.Permit;
import dev.muster.workflows.limit.RateLimits;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A request for the permit of a rate limit. It occupies a pipe until the limit has decided.
 *
 * <p>A call is normally stored as in flight only after its permit has arrived, so that a crash cannot make its outcome
 * unknown before its turn. A <em>recorded</em> call is stored that way already, and starts without a further write: one
 * that a crash has interrupted, or one whose permit has expired during a slow write. Thread safe.
 */
final class LimitedCall {
    private static final RateLimits.Decision NO_PERMIT = new RateLimits.Decision(null, RateLimits.SHORT_SLEEP);

    /** Null unless the call is recorded. */
    private final StepAction.@Nullable Call call;

    private final ServiceCallAttempt.Target target;
    private final RateLimit limit;
    private final boolean isResumed;
    private final PipeSink pipe;
    private final Supplier<Object> decisionRequest;

    @GuardedBy("this")
    private RateLimits.@Nullable Decision decision;

    @GuardedBy("this")
    private boolean isWoken;

    /**
     * Creates an attempt.
     *
     * @param decisionRequest makes the workflow call {@link #pollDecision}
     */
    LimitedCall(
            StepAction.@Nullable Call call,
            ServiceCallAttempt.Target target,
            RateLimit limit,
            boolean isResumed,
            PipeSink pipe,
            Supplier<Object> decisionRequest) {
        this.call = call;
        this.target = target;
        this.limit = limit;
        this.isResumed = isResumed;
        this.pipe = pipe;
        this.decisionRequest = decisionRequest;
    }

    StepAction.Call recordedCall() {
        return Objects.requireNonNull(call);
    }

    boolean isRecorded() {
        return call != null;
    }

    ServiceCallAttempt.Target target() {
        return target;
    }

    RateLimit limit() {
        return limit;
    }

    /** Returns whether an earlier instance may have made this attempt, whose outcome is then unknown. */
    boolean isResumed() {
        return isResumed;
    }

    /** Adopts a permit that has arrived earlier, and leaves the pipe to the attempt. */
    synchronized void adopt(Permit permit) {
        decision = new RateLimits.Decision(permit, RateLimits.SHORT_SLEEP);
    }

    void onDecided(RateLimits.Decision decided) {
        if (!tryDecide(decided, decisionRequest)) {
            giveBack(decided);
        }
    }

    /** Ends the wait for the limit's decision as if the call had just missed its turn. */
    void stopWaiting() {
        tryDecide(NO_PERMIT, decisionRequest);
    }

    private boolean tryDecide(RateLimits.Decision decided, Supplier<Object> request) {
        synchronized (this) {
            if (decision != null) {
                return false;
            }
            decision = decided;
        }
        pipe.accept(request);
        return true;
    }

    /**
     * Returns the limit's decision, or null if it has not arrived. The caller must then have been woken by the limit,
     * whose wake-up can overtake its reply.
     */
    synchronized RateLimits.@Nullable Decision pollDecision() {
        isWoken |= decision == null;
        return decision != null && decision.permit() == null && isWoken
                ? new RateLimits.Decision(null, Duration.ZERO)
                : decision;
    }

    /** Returns the permit if it has arrived. */
    synchronized @Nullable Permit permit() {
        return decision == null ? null : decision.permit();
    }

    /** Gives the permit back, now or when it arrives. The call must not have been started. */
    void abandon() {
        if (!tryDecide(NO_PERMIT, Workflow::status)) {
            giveBack(Objects.requireNonNull(pollDecision()));
        }
    }

    private static void giveBack(RateLimits.Decision unused) {
        Permit permit = unused.permit();
        if (permit != null) {
            permit.giveBack();
        }
    }
}
