package dev.muster.sharding.observation;

import org.jspecify.annotations.Nullable;

/** Makes spans of steps. It begins no trace: a step that is not part of one costs next to nothing. Thread safe. */
public interface Tracer {
    /** Whether this thread is in a span of a trace that is sampled. */
    boolean isInTrace();

    /** A span below the one that this thread is in. */
    Span startSpan(EntityStep step);

    /** A span below the one that has this {@linkplain Span#traceContext context}, which may be on another node and long over. */
    Span startSpanFromContext(EntityStep step, String traceContext);

    /** One step in a trace. */
    interface Span {
        /** What travels with the messages that it sends: see {@link TraceContext}. Empty for a span that was resumed. */
        String traceContext();

        /** A span below this one. */
        Span startChild(EntityStep step);

        /** Has this thread be in this span, until it runs the result. */
        Runnable enter();

        /** The same for the span in which this one was begun. */
        Runnable enterParent();

        /** Called once. */
        void end(EntityStep.Result result, @Nullable Throwable failure);
    }
}
