package dev.muster.workflows.runner;

import dev.muster.entities.behavior.PipeCalls;
import dev.muster.entities.behavior.PipeSink;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entityapi.spi.WorkflowHost;
import dev.muster.membership.log.ThrowableText;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.BlockingService;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.RetryAfter;
import dev.muster.sharding.Workflow;
import dev.muster.workflows.limit.Permit;
import dev.muster.workflows.runner.StepResults.Result;
import dev.muster.workflows.saga.SagaProgress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a workflow step to call an external service. The attempt occupies one of the entity's pipes, which
 * keeps the entity in memory, until the service responds or the workflow abandons the attempt.
 *
 * <p>If an abandoned attempt later succeeds or is rejected, its result is still used, provided that the step has no
 * other result yet. Thread safe.
 */
public final class ServiceCallAttempt {
    private final WorkflowHost<?, ?> host;
    private final String idempotencyKey;
    private final SagaProgress progress;
    private final Target target;
    /** Null if the call has no rate limit. */
    private final @Nullable Permit permit;

    private final Supplier<StepResults> results;
    private final Runnable onLateResult;
    private final WorkflowEnvironment environment;
    private final EntityName workflow;

    /** A pipe must deliver exactly one request, so this is set to null when that request is delivered. */
    private final AtomicReference<@Nullable PipeSink> pipe;

    private final CompletableFuture<Boolean> success = new CompletableFuture<>();
    private volatile Runnable interrupt = () -> {};
    private volatile boolean hadNoEffect;
    private volatile boolean hasMissedPermit;

    @GuardedBy("this")
    private boolean hasStarted;

    private volatile Duration requestedDelay = Duration.ZERO;

    /**
     * The step or branch that makes the call.
     *
     * @param tag identifies it in the request that reports the end of the attempt
     */
    record Target(String idempotencyKey, String tag, SagaProgress progress, Predicate<Throwable> provesNoEffect) {}

    ServiceCallAttempt(
            WorkflowHost<?, ?> host,
            WorkflowEnvironment environment,
            EntityName workflow,
            Target target,
            @Nullable Permit permit,
            PipeSink pipe,
            Supplier<StepResults> results,
            Runnable onLateResult) {
        this.host = host;
        this.environment = environment;
        this.workflow = workflow;
        this.idempotencyKey = target.idempotencyKey();
        this.progress = target.progress();
        this.target = target;
        this.permit = permit;
        this.pipe = new AtomicReference<>(pipe);
        this.results = results;
        this.onLateResult = onLateResult;
    }

    public void call(Function<String, ? extends CompletionStage<?>> service) {
        if (!mayStart()) {
            reportMissedPermit();
            return;
        }
        try {
            Objects.requireNonNull(
                            service.apply(idempotencyKey),
                            () -> "the call of [" + progress.step() + "] must return a CompletionStage, returned null")
                    .whenComplete(this::onServiceResponded);
        } catch (Throwable thrown) { // Catch errors too, so that user code can never make the workflow's entity fail.
            onCallCompleted(null, thrown);
        }
        onStarted();
    }

    private synchronized boolean mayStart() {
        hasMissedPermit = hasMissedPermit || (permit != null && !permit.tryUse());
        hasStarted = !hasMissedPermit;
        return hasStarted;
    }

    /** Ends a limited call that is still waiting for a thread, which would otherwise count as possibly made. */
    void withdrawIfQueued() {
        if (permit == null) {
            return;
        }
        synchronized (this) {
            if (hasStarted || hasMissedPermit) {
                return;
            }
            hasMissedPermit = true;
        }
        permit.giveBack();
        reportMissedPermit();
        interrupt.run();
    }

    private void onStarted() {
        if (permit != null) {
            permit.onCallStarted();
        }
    }

    private void reportMissedPermit() {
        Consumer<Supplier<Object>> openPipe = pipe.getAndSet(null);
        if (openPipe != null) {
            openPipe.accept(() -> host.createCallCompletedRequest(target.tag(), progress.failures(), "", false));
        }
    }

    public void callBlocking(BlockingService<?> service) {
        PipeSink sink = Objects.requireNonNull(pipe.get());
        interrupt = PipeCalls.startBlocking(
                sink,
                permit == null ? "" : permit.limitName(),
                () -> {
                    // While this call was waiting for a thread, another instance of the workflow may have moved on and
                    // compensated the step.
                    if (sink.isInstanceStopped()) {
                        throw new CancellationException(
                                "the workflow stopped while its blocking call was still waiting for a thread");
                    }
                    if (!mayStart()) {
                        throw new CancellationException("the permit expired while the call was waiting for a thread");
                    }
                    onStarted();
                    return service.call(idempotencyKey);
                },
                (value, failure) -> {
                    if (hasMissedPermit) {
                        reportMissedPermit();
                    } else {
                        onServiceResponded(value, failure);
                    }
                });
        if (permit != null) {
            permit.whenExpired(this::withdrawIfQueued);
        }
    }

    /**
     * Stops waiting for the service: releases the pipe by delivering a request that has no effect, and interrupts a
     * blocking call.
     */
    void abandon() {
        if (pipe.get() != null) {
            // Register before releasing the pipe, because the service may respond at any moment.
            results.get().expectLateResult(idempotencyKey);
        }
        Consumer<Supplier<Object>> openPipe = pipe.getAndSet(null);
        if (openPipe != null) {
            openPipe.accept(Workflow::status);
            interrupt.run();
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Nothing depends on the action.
    void whenSucceeded(Runnable action) {
        success.thenRun(action);
    }

    boolean hadNoEffect() {
        return hadNoEffect;
    }

    /** Returns whether the service was not called, because the permit had expired. */
    boolean hasMissedPermit() {
        return hasMissedPermit;
    }

    Duration requestedDelay() {
        return requestedDelay;
    }

    private void onCallCompleted(@Nullable Object value, @Nullable Throwable failure) {
        Throwable cause = failure == null ? null : PipeCalls.unwrapCause(failure);
        if (cause instanceof RetryAfter retryAfter) {
            requestedDelay = retryAfter.delay();
        }
        if (permit != null) {
            permit.onCallEnded(cause);
        }
        // The refusal of a reused key does not prove that the call has had no effect.
        RequestRejected rejected =
                cause instanceof RequestRejected typed && typed.outcome() != RequestOutcome.UNKNOWN ? typed : null;
        boolean isRejected = rejected != null;
        String reason =
                cause == null ? "" : isRejected ? String.valueOf(cause.getMessage()) : ThrowableText.describe(cause);
        Result result = cause == null
                ? Result.success(value)
                : rejected != null ? Result.rejection(WorkflowRejections.codeForCaller(rejected), reason) : null;
        if (cause == null) {
            success.complete(true);
        }
        hadNoEffect = cause != null && target.provesNoEffect().test(cause);
        Consumer<Supplier<Object>> openPipe = pipe.getAndSet(null);
        if (openPipe != null) {
            if (result != null) {
                results.get().addIfAbsent(idempotencyKey, result);
            }
            openPipe.accept(
                    () -> host.createCallCompletedRequest(target.tag(), progress.failures(), reason, isRejected));
        } else if (result != null && results.get().addLateResult(idempotencyKey, result)) {
            onLateResult.run();
        }
    }

    private void onServiceResponded(@Nullable Object value, @Nullable Throwable failure) {
        environment.deliverCallOutcome(workflow, progress.step(), value, failure, this::onCallCompleted);
    }
}
