package dev.muster.sharding.observation;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.observation.Step.Result;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A step that is under way, and is timed or traced or both. Any thread may end it; the first end counts. What observers throw stays in here. */
public final class Activity {
    private final Observers observers;
    private final Step step;
    private final int weight;
    private final Tracer.@Nullable Span span;
    private final long beganNanos;
    private final AtomicBoolean isOver = new AtomicBoolean();
    private int bytes = Recorder.NO_SIZE;

    Activity(Observers observers, Step step, int weight, Supplier<Tracer.@Nullable Span> span) {
        this.observers = observers;
        this.step = step;
        this.weight = weight;
        this.span = begun(observers, span);
        this.beganNanos = weight == 0 ? 0 : System.nanoTime();
    }

    private static Tracer.@Nullable Span begun(Observers observers, Supplier<Tracer.@Nullable Span> span) {
        try {
            return span.get();
        } catch (RuntimeException e) {
            observers.failed(e);
            return null;
        }
    }

    /** The trace context of what is sent because of an activity. */
    public static String contextOf(@Nullable Activity activity) {
        return activity == null ? TraceContext.NONE : activity.context();
    }

    String context() {
        return span == null ? TraceContext.NONE : span.context();
    }

    /** The write that is part of this. */
    public Activity persist() {
        return part(Step.Kind.PERSIST, weight);
    }

    /** The wait for something that this has piped; null if this is in no trace. */
    public @Nullable Activity pipe() {
        return span == null ? null : part(Step.Kind.PIPE, 0);
    }

    private Activity part(Step.Kind kind, int ofWeight) {
        Step next = step.then(kind);
        Tracer.Span parent = span;
        return new Activity(observers, next, ofWeight, () -> parent == null ? null : parent.child(next));
    }

    /** It is about so many bytes; said before its end. */
    public void hasBytes(int size) {
        bytes = size;
    }

    /** Runs code of the user, so that what it calls becomes part of the trace. */
    public <T> T within(Supplier<T> code) {
        return in(Tracer.Span::enter, code);
    }

    /** Runs what has waited for this, in the span of whoever began it. */
    public <T> T afterwards(Supplier<T> code) {
        return in(Tracer.Span::enterParent, code);
    }

    private <T> T in(Function<Tracer.Span, Runnable> entering, Supplier<T> code) {
        if (span == null) {
            return code.get();
        }
        Runnable leave = () -> {};
        try {
            leave = entering.apply(span);
        } catch (RuntimeException e) {
            observers.failed(e);
        }
        try {
            return code.get();
        } finally {
            quietly(leave);
        }
    }

    /** It has ended with what a caller gets: a failure, or none. */
    public void end(@Nullable Throwable failure) {
        end(resultOf(failure), failure);
    }

    /** It has ended, perhaps because something was thrown. */
    public void end(Result result, @Nullable Throwable failure) {
        if (!isOver.compareAndSet(false, true)) {
            return;
        }
        if (weight > 0) {
            observers.record(step, result, System.nanoTime() - beganNanos, bytes, weight);
        }
        Tracer.Span ended = span;
        if (ended != null) {
            quietly(() -> ended.end(result, failure));
        }
    }

    private void quietly(Runnable ofObserver) {
        try {
            ofObserver.run();
        } catch (RuntimeException e) {
            observers.failed(e);
        }
    }

    private static Result resultOf(@Nullable Throwable failure) {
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
