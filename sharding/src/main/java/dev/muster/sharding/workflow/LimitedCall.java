package dev.muster.sharding.workflow;

import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.core.behavior.PipeSink;
import dev.muster.sharding.limit.Permit;
import dev.muster.sharding.limit.RateLimits;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An attempt at a call that has been stored as in flight, but has yet to get the permit of its rate limit. It occupies
 * a pipe until the limit has decided. The permit is requested only after the commit, so that a slow write cannot use up
 * its validity. Thread safe.
 */
final class LimitedCall {
    private final StepAction.Call call;
    private final ServiceCallAttempt.Target target;
    private final RateLimit limit;
    private final boolean isResumed;
    private RateLimits.@Nullable Decision decision;
    private boolean isWoken;
    private boolean isAbandoned;

    LimitedCall(StepAction.Call call, ServiceCallAttempt.Target target, RateLimit limit, boolean isResumed) {
        this.call = call;
        this.target = target;
        this.limit = limit;
        this.isResumed = isResumed;
    }

    StepAction.Call call() {
        return call;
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

    void onDecided(RateLimits.Decision decided, PipeSink pipe, Supplier<Object> request) {
        boolean isUnwanted;
        synchronized (this) {
            decision = decided;
            isUnwanted = isAbandoned;
        }
        Permit permit = decided.permit();
        if (isUnwanted && permit != null) {
            permit.giveBack();
        }
        pipe.accept(isUnwanted ? Workflow::status : request);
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

    /** Gives the permit back, now or when it arrives. The call must not have been started. */
    void abandon() {
        Permit permit;
        synchronized (this) {
            isAbandoned = true;
            permit = decision == null ? null : decision.permit();
        }
        if (permit != null) {
            permit.giveBack();
        }
    }
}
