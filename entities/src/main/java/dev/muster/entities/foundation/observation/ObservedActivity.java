package dev.muster.entities.foundation.observation;

import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An entity step in progress that is being timed, traced or both. Any thread may end it, and only the first call to
 * {@code end} has an effect. Exceptions thrown by observers never reach the caller.
 */
public final class ObservedActivity {
    private final Observers observers;
    private final EntityStep step;
    private final int sampleWeight;
    private final Tracer.@Nullable Span span;
    private final long startNanos;
    private final AtomicBoolean hasEnded = new AtomicBoolean();
    private int bytes = StepRecorder.NO_SIZE;

    ObservedActivity(Observers observers, EntityStep step, int sampleWeight, Supplier<Tracer.@Nullable Span> span) {
        this.observers = observers;
        this.step = step;
        this.sampleWeight = sampleWeight;
        this.span = startSpanSafely(observers, span);
        this.startNanos = sampleWeight == 0 ? 0 : System.nanoTime();
    }

    private static Tracer.@Nullable Span startSpanSafely(Observers observers, Supplier<Tracer.@Nullable Span> span) {
        try {
            return span.get();
        } catch (Throwable e) {
            observers.onObserverFailure(e);
            return null;
        }
    }

    /**
     * Returns the trace context to attach to messages that an activity sends, or {@link TraceContext#NONE} if it is
     * null or not traced.
     */
    public static String traceContextOf(@Nullable ObservedActivity activity) {
        return activity == null ? TraceContext.NONE : activity.traceContext();
    }

    String traceContext() {
        try {
            return span == null ? TraceContext.NONE : span.traceContext();
        } catch (Throwable e) {
            observers.onObserverFailure(e);
            return TraceContext.NONE;
        }
    }

    /** Starts a child activity for a write to the store. */
    public ObservedActivity startPersist() {
        return startChild(EntityStep.Kind.PERSIST, sampleWeight);
    }

    /** Starts a child activity for waiting on a piped stage. Returns null if this activity is not traced. */
    public @Nullable ObservedActivity startPipe() {
        return span == null ? null : startChild(EntityStep.Kind.PIPE, 0);
    }

    private ObservedActivity startChild(EntityStep.Kind kind, int childWeight) {
        EntityStep childStep = step.withKind(kind);
        Tracer.Span parent = span;
        return new ObservedActivity(
                observers, childStep, childWeight, () -> parent == null ? null : parent.startChild(childStep));
    }

    /** Sets the payload size to record. Call this before the activity ends. */
    public void setSizeBytes(int size) {
        bytes = size;
    }

    /** Runs user code inside this activity's span, so that the calls it makes become part of the trace. */
    public <T> T runInSpan(Supplier<T> code) {
        return runInScope(Tracer.Span::enter, code);
    }

    /** Runs code, such as a caller's callbacks, inside the span in which this activity was started. */
    public <T> T runInParentSpan(Supplier<T> code) {
        return runInScope(Tracer.Span::enterParent, code);
    }

    private <T> T runInScope(Function<Tracer.Span, Runnable> enterScope, Supplier<T> code) {
        if (span == null) {
            return code.get();
        }
        Runnable exitScope = () -> {};
        try {
            exitScope = enterScope.apply(span);
        } catch (Throwable e) {
            observers.onObserverFailure(e);
        }
        try {
            return code.get();
        } finally {
            runIgnoringFailure(exitScope);
        }
    }

    /** Ends the activity and derives its result from the caller's exception, which is null on success. */
    public void end(@Nullable Throwable failure) {
        end(classifyFailure(failure), failure);
    }

    /** Ends the activity with an explicit result and, optionally, the exception that caused it. */
    public void end(Result result, @Nullable Throwable failure) {
        if (!hasEnded.compareAndSet(false, true)) {
            return;
        }
        if (sampleWeight > 0) {
            observers.record(step, result, System.nanoTime() - startNanos, bytes, sampleWeight);
        }
        Tracer.Span spanToEnd = span;
        if (spanToEnd != null) {
            runIgnoringFailure(() -> spanToEnd.end(result, failure));
        }
    }

    private void runIgnoringFailure(Runnable observerCall) {
        try {
            observerCall.run();
        } catch (Throwable e) {
            observers.onObserverFailure(e);
        }
    }

    private static Result classifyFailure(@Nullable Throwable failure) {
        if (failure == null) {
            return Result.SUCCESS;
        } else if (failure instanceof RequestRejected) {
            return Result.REJECTED;
        } else if (failure instanceof AskTimeout) {
            return Result.TIMEOUT;
        } else if (failure instanceof EntityException refusal && refusal.outcome() == RequestOutcome.NOT_APPLIED) {
            return Result.REFUSED;
        }
        return Result.FAILED;
    }
}
