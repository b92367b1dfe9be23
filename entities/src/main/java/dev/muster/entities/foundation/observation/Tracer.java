package dev.muster.entities.foundation.observation;

import org.jspecify.annotations.Nullable;

/**
 * Creates trace spans for entity steps. It only continues existing traces and never starts one, so a step outside a
 * trace costs almost nothing. Thread safe.
 */
public interface Tracer {
    /** Returns whether the current thread is in a span of a sampled trace. */
    boolean isInTrace();

    /** Starts a child of the current thread's span. */
    Span startSpan(EntityStep step);

    /**
     * Starts a child of the span with the given {@linkplain Span#traceContext trace context}. That span may be on
     * another node and may have ended long ago.
     */
    Span startSpanFromContext(EntityStep step, String traceContext);

    /**
     * Returns the parent for the spans of a request from outside the cluster: the current thread's span if it has one,
     * and otherwise the caller's span. Returns null if there is neither, or if the trace is not sampled.
     *
     * @param callerContext the caller's valid and sampled {@link TraceContext}, or {@link TraceContext#NONE}
     */
    default @Nullable Parent captureParent(String callerContext) {
        return null;
    }

    /** A span whose children can be started on any thread. */
    interface Parent {
        Span startChild(EntityStep step);
    }

    /** The span of one step in a trace. */
    interface Span {
        /**
         * Returns the {@link TraceContext} to attach to the messages that this span sends. It is empty for a span that
         * was started from a propagated context.
         */
        String traceContext();

        /** Starts a child of this span. */
        Span startChild(EntityStep step);

        /** Makes this the current thread's span, and returns an action that restores the previous one. */
        Runnable enter();

        /** Like {@link #enter}, but enters the span in which this one was started. */
        Runnable enterParent();

        /** Ends the span. Called exactly once. */
        void end(EntityStep.Result result, @Nullable Throwable failure);
    }
}
