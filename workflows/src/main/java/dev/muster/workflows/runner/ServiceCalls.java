package dev.muster.workflows.runner;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.PipeSink;
import dev.muster.entities.foundation.request.OutsideTarget;
import dev.muster.entityapi.spi.WorkflowHost;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Workflow;
import dev.muster.workflows.limit.Permit;
import dev.muster.workflows.limit.RateLimits;
import dev.muster.workflows.limit.Waiter;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.SagaHistory;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The attempts that one workflow instance has in flight to external services, by idempotency key. Not thread safe. */
final class ServiceCalls {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    /** Under a deadline, a call keeps its place for this many retries, so that its workflow can still finish. */
    private static final int MAX_RETRIES_IN_PLACE = 3;

    private final WorkflowContext<?> context;
    private final Map<String, ServiceCallAttempt> attempts = new HashMap<>();

    /** The calls that need a permit, from their request for it until they are abandoned. */
    private final Map<String, LimitedCall> limitedCalls = new LinkedHashMap<>();

    /** When each attempt times out that began later than stored, after an interruption or a wait for its permit. */
    private final Map<String, Instant> lateTimeouts = new HashMap<>();

    /** The interrupted calls that the step function has not returned again. */
    private final Set<String> interrupted = new HashSet<>();

    /** The calls whose latest permits have expired unused. */
    private final Map<String, MissedTurns> missedTurns = new HashMap<>();

    private boolean isDraining;

    /** When the step began that is past its deadline but may finish its limited calls; null if there was none. */
    private @Nullable Long extendedStepMillis;

    private record MissedTurns(int count, long lastMillis) {}

    ServiceCalls(WorkflowContext<?> context) {
        this.context = context;
    }

    /**
     * Starts a call once the current handler's write has committed, and abandons any earlier attempt at it.
     *
     * @param isResumed whether an earlier instance may have made the same attempt, whose outcome is then unknown
     */
    void startAfterCommit(StepAction.Call call, StepRun<?> run, boolean isResumed) {
        ServiceCallAttempt.Target target = targetOf(run, isResumed);
        RateLimit limit = limitOf(run);
        WorkflowOrigin origin = run.origin();
        Permit permit = run.permit();
        startPipe(pipe -> {
            boolean hasPermit = permit != null && !permit.giveBackIfExpired();
            if (hasPermit) {
                limitedCalls.remove(target.idempotencyKey());
            }
            abandon(target.idempotencyKey());
            if (limit == null) {
                start(call, target, pipe, isResumed, null);
                return;
            }
            LimitedCall limited = addLimitedCall(call, target, limit, isResumed, pipe);
            if (permit != null && hasPermit) {
                limited.adopt(permit);
                start(call, target, pipe, false, permit);
            } else {
                requestPermit(limited, origin);
            }
        });
    }

    /** Asks for the permit of a call that is stored as waiting, once the current handler has ended. */
    void askForPermit(StepRun<?> run) {
        ServiceCallAttempt.Target target = targetOf(run, false);
        RateLimit limit = Objects.requireNonNull(limitOf(run));
        WorkflowOrigin origin = run.origin();
        startPipe(pipe -> {
            abandon(target.idempotencyKey());
            requestPermit(addLimitedCall(null, target, limit, false, pipe), origin);
        });
    }

    /** Returns the limit of a run's current call, or null if it has none or this host enforces none. */
    @Nullable
    RateLimit limitOf(StepRun<?> run) {
        StepDefinition<?, ?> definition = run.definition();
        return definition == null || context.environment().rateLimits() == null
                ? null
                : definition.limit(run.progress().phase() == SagaPhase.UNDOING);
    }

    private static ServiceCallAttempt.Target targetOf(StepRun<?> run, boolean isResumed) {
        StepDefinition<?, ?> definition = Objects.requireNonNull(run.definition());
        return new ServiceCallAttempt.Target(
                run.idempotencyKey(),
                run.tag(),
                run.progress(),
                failure -> !isResumed && definition.provesNoEffect(failure));
    }

    private LimitedCall addLimitedCall(
            StepAction.@Nullable Call call,
            ServiceCallAttempt.Target target,
            RateLimit limit,
            boolean isResumed,
            PipeSink pipe) {
        LimitedCall limited = new LimitedCall(
                call,
                target,
                limit,
                isResumed,
                pipe,
                () -> context.host().createCallCompletedRequest(target.tag(), 0, "", false));
        limitedCalls.put(target.idempotencyKey(), limited);
        return limited;
    }

    private void requestPermit(LimitedCall call, WorkflowOrigin origin) {
        ServiceCallAttempt.Target target = call.target();
        MissedTurns missed = missedTurns.get(target.idempotencyKey());
        boolean keepsMissing = missed != null && missed.count() > 1;
        long waitingSinceMillis = missed != null && keepsMissing ? missed.lastMillis() : waitingSinceMillis(target);
        // Calls that always fail, or cannot use their permits because their pool is full, would take every turn.
        boolean keepsPlace =
                !keepsMissing && target.progress().failures() <= (origin.hasDeadline() ? MAX_RETRIES_IN_PLACE : 0);
        Waiter waiter = new Waiter(
                target.idempotencyKey(), context.name().type(), context.name().id(), target.tag(), waitingSinceMillis);
        Objects.requireNonNull(context.environment().rateLimits())
                .acquire(call.limit(), waiter, keepsPlace ? origin : origin.since(waitingSinceMillis), call::onDecided);
    }

    /**
     * A retry waits from its last failure. Only the history stores that time, and a later entry there merely costs the
     * call some places if it has to queue anew.
     */
    private long waitingSinceMillis(ServiceCallAttempt.Target target) {
        SagaProgress progress = target.progress();
        List<SagaHistory.Entry> history = context.storedState().historyOrEmpty().entries();
        return progress.failures() == 0 || history.isEmpty()
                ? progress.sinceMillis()
                : Math.max(
                        progress.sinceMillis(), history.get(history.size() - 1).at());
    }

    /**
     * Makes the calls that wait in memory store their waits, because the next owner would resume them late, or have to
     * assume that they were made. Returns whether none is left.
     */
    boolean drain() {
        isDraining = true;
        attempts.values().forEach(ServiceCallAttempt::withdrawIfQueued);
        List<LimitedCall> unsent = limitedCalls.keySet().stream()
                .map(this::findUnsent)
                .filter(Objects::nonNull)
                .toList();
        unsent.forEach(LimitedCall::stopWaiting);
        return unsent.isEmpty();
    }

    /** Returns whether the workflow is about to move, so that a limited call should be left to the next owner. */
    boolean isDraining() {
        return isDraining;
    }

    void onDeadlineExtended(SagaProgress step) {
        extendedStepMillis = step.sinceMillis();
    }

    boolean isDeadlineExtended(SagaProgress step) {
        return extendedStepMillis != null && extendedStepMillis == step.sinceMillis();
    }

    /** Gives back the permits that this instance can no longer use. */
    void onStopped() {
        limitedCalls.forEach((key, call) -> {
            if (!hasAttempt(key)) {
                call.abandon();
            }
        });
    }

    /** Starts a call when the current handler returns, so that it runs on the workflow's thread and under its lease. */
    void startWithPermit(LimitedCall call, Permit permit) {
        startPipe(pipe -> start(call.recordedCall(), call.target(), pipe, true, permit));
    }

    private void startPipe(Consumer<PipeSink> source) {
        context.behavior().sideEffects().addOutput(new BehaviorOutput.Pipe(source));
    }

    private void start(
            StepAction.Call call,
            ServiceCallAttempt.Target target,
            PipeSink pipe,
            boolean isLate,
            @Nullable Permit permit) {
        ServiceCallAttempt attempt = new ServiceCallAttempt(
                context.host(),
                context.environment(),
                context.name(),
                target,
                permit,
                pipe,
                context::stepResults,
                this::sendRetryToSelf);
        attempts.put(target.idempotencyKey(), attempt);
        if (isLate) {
            lateTimeouts.put(target.idempotencyKey(), context.behavior().now().plus(WorkflowReminders.CALL_TIMEOUT));
        }
        call.start().accept(attempt);
    }

    /** Returns a run's limited call if its attempt has not been started, or has found its permit expired. */
    @Nullable
    LimitedCall findUnsent(StepRun<?> run) {
        LimitedCall call = limitedCalls.isEmpty() ? null : findUnsent(run.idempotencyKey());
        return call != null && run.progress().awaited() == (call.isRecorded() ? AwaitedInput.CALL : AwaitedInput.RETRY)
                ? call
                : null;
    }

    private @Nullable LimitedCall findUnsent(String idempotencyKey) {
        ServiceCallAttempt attempt = attempts.get(idempotencyKey);
        return attempt == null || attempt.hasMissedPermit() ? limitedCalls.get(idempotencyKey) : null;
    }

    /** Returns the calls whose permits have arrived, and that have not been started. */
    List<LimitedCall> findPermitted() {
        return limitedCalls.values().stream()
                .filter(call ->
                        call.permit() != null && !hasAttempt(call.target().idempotencyKey()))
                .toList();
    }

    /** Puts an input from a rate limit at the end of the workflow's mailbox. */
    void repeatLimitInput(String tag) {
        startPipe(pipe -> pipe.accept(() -> context.host().createCallCompletedRequest(tag, 0, "", false)));
    }

    /** Returns whether a call has had its turn under a rate limit, and has been sent. */
    boolean hasSentLimited(String idempotencyKey) {
        return limitedCalls.containsKey(idempotencyKey) && findUnsent(idempotencyKey) == null;
    }

    boolean hasAttempt(String idempotencyKey) {
        return attempts.containsKey(idempotencyKey);
    }

    /**
     * Abandons the call of a step that has ended, and frees the place that it may have in the queue of a rate limit.
     *
     * @param awaitedLimit the limit for which the step was stored as waiting, or an empty string
     */
    void onStepEnded(String idempotencyKey, String awaitedLimit) {
        LimitedCall unsent = findUnsent(idempotencyKey);
        String limitName = unsent == null ? awaitedLimit : unsent.limit().name();
        RateLimits limits = context.environment().rateLimits();
        if (limits != null && !limitName.isEmpty()) {
            limits.leave(limitName, idempotencyKey);
        }
        abandon(idempotencyKey);
        missedTurns.remove(idempotencyKey);
    }

    /** Returns the pause that the service has asked for in its response to this instance's attempt, or zero. */
    Duration requestedDelay(String idempotencyKey) {
        ServiceCallAttempt attempt = attempts.get(idempotencyKey);
        return attempt == null ? Duration.ZERO : attempt.requestedDelay();
    }

    /** Returns the time that an attempt which began late has left, or null if it has none or began on time. */
    @Nullable
    Duration remainingTime(String idempotencyKey) {
        Instant timeout = lateTimeouts.get(idempotencyKey);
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
        lateTimeouts.remove(idempotencyKey);
        interrupted.remove(idempotencyKey);
        ServiceCallAttempt attempt = attempts.remove(idempotencyKey);
        LimitedCall limited = limitedCalls.remove(idempotencyKey);
        if (attempt != null) {
            MissedTurns earlier = missedTurns.remove(idempotencyKey);
            if (attempt.hasMissedPermit()) {
                int count = earlier == null ? 1 : earlier.count() + 1;
                missedTurns.put(
                        idempotencyKey,
                        new MissedTurns(count, context.behavior().now().toEpochMilli()));
            }
            attempt.abandon();
        } else if (limited != null) {
            limited.abandon();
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
            sendRetry(context.host());
        } catch (EntityException unsent) { // The next reminder or redelivery has the same effect.
            LOG.debug("Failed to send a retry request to workflow {}: [{}]", context.name(), unsent.toString());
        }
    }

    /** A tell can wait for a restart, but only an ask can pass the workflow's check of requests. */
    @SuppressWarnings("unchecked") // A reference and its target have the same entity class.
    private <W extends Workflow<W, P>, P> void sendRetry(WorkflowHost<W, P> host) {
        EntityRef<W> self = host.self().withContext(RequestContext.empty());
        if (context.behavior().handlers().requestCheck() == null) {
            self.tell(Workflow.<W, P>retry());
        } else {
            Object unused = ((OutsideTarget<W>) self).askUnchecked(Workflow.<W, P>retry(), null);
        }
    }
}
