package dev.muster.sharding.entity;

import dev.muster.sharding.observation.EntityStep.Result;
import dev.muster.sharding.observation.ObservedActivity;
import dev.muster.sharding.observation.TraceContext;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What an instance is at, as far as somebody times or traces it: a request with its write, or its recovery. Not thread safe: the instance owns it. */
final class ActiveObservation {
    /** Nobody does; it never changes. */
    static final ActiveObservation NONE = new ActiveObservation(null);

    private final @Nullable ObservedActivity activity;
    private @Nullable ObservedActivity writeActivity;

    private ActiveObservation(@Nullable ObservedActivity activity) {
        this.activity = activity;
    }

    static ActiveObservation of(@Nullable ObservedActivity activity) {
        return activity == null ? NONE : new ActiveObservation(activity);
    }

    /** Runs code of the user. */
    <T> T runInScope(Supplier<T> userCode) {
        return activity == null ? userCode.get() : activity.runInSpan(userCode);
    }

    /** A write begins; returns the trace context for the messages and reminders in it. */
    String beginWrite() {
        if (activity == null) {
            return TraceContext.NONE;
        }
        writeActivity = activity.startPersist();
        return ObservedActivity.traceContextOf(writeActivity);
    }

    /** The write has so many bytes of events or state. */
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

    /** The wait for a pipe begins; null if nobody traces it. */
    @Nullable
    ObservedActivity beginPipe() {
        return activity == null ? null : activity.startPipe();
    }

    /** It is over, and so is a write that has not been committed. */
    void end(Result result, @Nullable Throwable cause) {
        if (writeActivity != null) {
            writeActivity.end(result, cause);
        }
        if (activity != null) {
            activity.end(result, cause);
        }
    }
}
