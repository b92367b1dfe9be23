package dev.muster.sharding.workflow;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The attempts that one workflow instance has in flight to external services, by idempotency key. Not thread safe. */
final class ServiceCalls {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    private final WorkflowContext<?> context;
    private final Map<String, ServiceCallAttempt> attempts = new HashMap<>();

    /** When each attempt that repeats an interrupted one times out. The stored timeout is that of the earlier one. */
    private final Map<String, Instant> resumedTimeouts = new HashMap<>();

    /** The interrupted calls that the step function has not returned again. */
    private final Set<String> interrupted = new HashSet<>();

    ServiceCalls(WorkflowContext<?> context) {
        this.context = context;
    }

    /**
     * Starts a call once the current handler's write has committed, and abandons any earlier attempt at it.
     *
     * @param isResumed whether an earlier instance may have made the same attempt, whose outcome is then unknown
     */
    void startAfterCommit(StepAction.Call call, StepRun<?> run, boolean isResumed) {
        StepDefinition<?, ?> definition = Objects.requireNonNull(run.definition());
        ServiceCallAttempt.Target target = new ServiceCallAttempt.Target(
                run.idempotencyKey(),
                run.tag(),
                run.progress(),
                failure -> !isResumed && definition.provesNoEffect(failure));
        context.behavior().sideEffects().addOutput(new BehaviorOutput.Pipe(pipe -> {
            abandon(target.idempotencyKey());
            ServiceCallAttempt attempt = new ServiceCallAttempt(
                    context.host(),
                    context.environment(),
                    context.name(),
                    target,
                    pipe,
                    context::stepResults,
                    this::sendRetryToSelf);
            attempts.put(target.idempotencyKey(), attempt);
            if (isResumed) {
                resumedTimeouts.put(
                        target.idempotencyKey(), context.behavior().now().plus(WorkflowReminders.CALL_TIMEOUT));
            }
            call.start().accept(attempt);
        }));
    }

    /** Returns the time that a resumed attempt has left, or null if it has none or the attempt was not resumed. */
    @Nullable
    Duration remainingTime(String idempotencyKey) {
        Instant timeout = resumedTimeouts.get(idempotencyKey);
        Instant now = context.behavior().now();
        return timeout != null && timeout.isAfter(now) ? Duration.between(now, timeout) : null;
    }

    /** Logs a warning if the attempt that is in flight succeeds after all. */
    void assumeNoEffect(String idempotencyKey) {
        ServiceCallAttempt attempt = attempts.get(idempotencyKey);
        if (attempt != null) {
            attempt.whenSucceeded(() -> LOG.warn(
                    "The call with the idempotency key [{}] of workflow {} succeeded after an operator had declared it ineffective. It is not compensated; reverse it at the service",
                    idempotencyKey,
                    context.name()));
        }
    }

    void markInterrupted(String idempotencyKey) {
        interrupted.add(idempotencyKey);
    }

    boolean isInterrupted(String idempotencyKey) {
        return interrupted.contains(idempotencyKey);
    }

    void abandon(String idempotencyKey) {
        resumedTimeouts.remove(idempotencyKey);
        interrupted.remove(idempotencyKey);
        ServiceCallAttempt attempt = attempts.remove(idempotencyKey);
        if (attempt != null) {
            attempt.abandon();
        }
    }

    /**
     * Returns whether this instance's attempt has failed without effect. The report of an earlier instance does not
     * count, because the call has been repeated since.
     */
    boolean hadNoEffect(String idempotencyKey) {
        ServiceCallAttempt attempt = attempts.get(idempotencyKey);
        return attempt != null && attempt.hadNoEffect();
    }

    /** Sends {@link Workflow#retry} to this workflow, which reactivates it if it has been passivated. Thread safe. */
    void sendRetryToSelf() {
        try {
            context.host().sendRetryToSelf();
        } catch (EntityException unsent) { // The next reminder or redelivery has the same effect.
            LOG.debug("Failed to send a retry request to workflow {}: [{}]", context.name(), unsent.toString());
        }
    }
}
