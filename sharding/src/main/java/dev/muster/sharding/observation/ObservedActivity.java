package dev.muster.sharding.observation;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.observation.EntityStep.Result;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A step that is under way, and is timed or traced or both. Any thread may end it; the first end counts. What observers throw stays in here. */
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
        } catch (RuntimeException e) {
            observers.onObserverFailure(e);
            return null;
        }
    }

    /** The trace context of what is sent because of an activity. */
    public static String traceContextOf(@Nullable ObservedActivity activity) {
        return activity == null ? TraceContext.NONE : activity.traceContext();
    }

    String traceContext() {
        return span == null ? TraceContext.NONE : span.traceContext();
    }

    /** The write that is part of this. */
    public ObservedActivity startPersist() {
        return startChild(EntityStep.Kind.PERSIST, sampleWeight);
    }

    /** The wait for something that this has piped; null if this is in no trace. */
    public @Nullable ObservedActivity startPipe() {
        return span == null ? null : startChild(EntityStep.Kind.PIPE, 0);
    }

    private ObservedActivity startChild(EntityStep.Kind kind, int childWeight) {
        EntityStep childStep = step.withKind(kind);
        Tracer.Span parent = span;
        return new ObservedActivity(
                observers, childStep, childWeight, () -> parent == null ? null : parent.startChild(childStep));
    }

    /** It is about so many bytes; said before its end. */
    public void setSizeBytes(int size) {
        bytes = size;
    }

    /** Runs code of the user, so that what it calls becomes part of the trace. */
    public <T> T runInSpan(Supplier<T> code) {
        return runInScope(Tracer.Span::enter, code);
    }

    /** Runs what has waited for this, in the span of whoever began it. */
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
        } catch (RuntimeException e) {
            observers.onObserverFailure(e);
        }
        try {
            return code.get();
        } finally {
            runIgnoringFailure(exitScope);
        }
    }

    /** It has ended with what a caller gets: a failure, or none. */
    public void end(@Nullable Throwable failure) {
        end(classifyFailure(failure), failure);
    }

    /** It has ended, perhaps because something was thrown. */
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
        } catch (RuntimeException e) {
            observers.onObserverFailure(e);
        }
    }

    private static Result classifyFailure(@Nullable Throwable failure) {
        if (failure == null) {
            return Result.SUCCESS;
        } else if (failure instanceof RequestRejected) {
            return Result.REJECTED;
        } else if (failure instanceof Overloaded || failure instanceof NotOwner) {
            return Result.REFUSED;
        }
        return failure instanceof AskTimeout ? Result.TIMEOUT : Result.FAILED;
    }
}
