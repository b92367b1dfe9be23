package dev.muster.sharding.workflow;

import dev.muster.sharding.BlockingService;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.behavior.PipeCalls;
import dev.muster.sharding.behavior.PipeSink;
import dev.muster.sharding.behavior.StepResults;
import dev.muster.sharding.behavior.StepResults.Result;
import dev.muster.sharding.saga.Progress;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to call an outside service. It occupies one of the entity's pipes, which keeps the entity in memory, until
 * the service answers or the workflow abandons the attempt. If an abandoned attempt still succeeds or is refused, its
 * result counts as long as the step has no other. Thread safe.
 */
public final class WorkflowAttempt {
    private final WorkflowHost<?, ?> host;
    private final String key;
    private final Progress at;
    private final Supplier<StepResults> results;
    private final Runnable onLateResult;

    /** A pipe must deliver exactly one request, so this is null once it has. */
    private final AtomicReference<@Nullable PipeSink> pipe;

    private volatile Runnable interrupt = () -> {};

    WorkflowAttempt(
            WorkflowHost<?, ?> host,
            String key,
            Progress at,
            PipeSink pipe,
            Supplier<StepResults> results,
            Runnable onLateResult) {
        this.host = host;
        this.key = key;
        this.at = at;
        this.pipe = new AtomicReference<>(pipe);
        this.results = results;
        this.onLateResult = onLateResult;
    }

    public void call(Function<String, ? extends CompletionStage<?>> service) {
        try {
            Objects.requireNonNull(
                            service.apply(key),
                            () -> "the call of [" + at.step() + "] must return a CompletionStage, returned null")
                    .whenComplete(this::complete);
        } catch (Throwable thrown) { // see WorkflowCode
            complete(null, thrown);
        }
    }

    public void callBlocking(BlockingService<?> service) {
        PipeSink sink = Objects.requireNonNull(pipe.get());
        interrupt = PipeCalls.startBlocking(
                sink,
                () -> {
                    // While the call waited for a thread, another instance may have moved on and compensated the step.
                    if (sink.isInstanceStopped()) {
                        throw new CancellationException("the workflow stopped before its call had a thread");
                    }
                    return service.call(key);
                },
                this::complete);
    }

    /** Releases the pipe with a request that has no effect, and interrupts a blocking call. */
    void abandon() {
        if (pipe.get() != null) {
            results.get().expectLate(key); // first, as the service may answer at any moment
        }
        Consumer<Supplier<Object>> open = pipe.getAndSet(null);
        if (open != null) {
            open.accept(Workflow::status);
            interrupt.run();
        }
    }

    private void complete(@Nullable Object value, @Nullable Throwable failure) {
        Throwable cause = failure == null ? null : PipeCalls.causeOf(failure);
        boolean isRefused = cause instanceof RequestRejected;
        String reason =
                cause == null ? "" : isRefused ? String.valueOf(cause.getMessage()) : WorkflowCode.describe(cause);
        Result result = cause == null ? Result.success(value) : isRefused ? Result.refusal(reason) : null;
        Consumer<Supplier<Object>> open = pipe.getAndSet(null);
        if (open != null) {
            if (result != null) {
                results.get().add(key, result);
            }
            open.accept(() -> host.returnedRequest(at.turn(), at.failures(), reason, isRefused));
        } else if (result != null && results.get().addLate(key, result)) {
            onLateResult.run();
        }
    }
}
