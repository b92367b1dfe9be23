package dev.muster.entities.entity;

import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.observation.TraceContext;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The timer and span of an entity instance's current request, including its write, or of its recovery. Not thread safe:
 * the instance owns it.
 */
public final class ActiveObservation {
    /** The immutable no-op used when neither metrics nor tracing observe the work. */
    static final ActiveObservation NONE = new ActiveObservation(null);

    private final @Nullable ObservedActivity activity;
    private @Nullable ObservedActivity writeActivity;

    private ActiveObservation(@Nullable ObservedActivity activity) {
        this.activity = activity;
    }

    public static ActiveObservation of(@Nullable ObservedActivity activity) {
        return activity == null ? NONE : new ActiveObservation(activity);
    }

    /** Runs user code with the span as the current trace context. */
    public <T> T runInScope(Supplier<T> userCode) {
        return activity == null ? userCode.get() : activity.runInSpan(userCode);
    }

    /** Starts observing a write, and returns the trace context to store with its messages and reminders. */
    String beginWrite() {
        if (activity == null) {
            return TraceContext.NONE;
        }
        writeActivity = activity.startPersist();
        return ObservedActivity.traceContextOf(writeActivity);
    }

    /** Records the encoded size of the write's events or state. */
    void recordWriteSize(int bytes) {
        if (writeActivity != null) {
            writeActivity.setSizeBytes(bytes);
        }
    }

    void onWriteCommitted() {
        if (writeActivity != null) {
            writeActivity.end(Result.SUCCESS, null);
        }
    }

    /** Starts the span that covers the wait for a pipe. Returns null if it is not traced. */
    @Nullable
    public ObservedActivity beginPipe() {
        return activity == null ? null : activity.startPipe();
    }

    /** Ends the observation, including that of a write that has not committed. */
    void end(Result result, @Nullable Throwable cause) {
        if (writeActivity != null) {
            writeActivity.end(result, cause);
        }
        if (activity != null) {
            activity.end(result, cause);
        }
    }
}
