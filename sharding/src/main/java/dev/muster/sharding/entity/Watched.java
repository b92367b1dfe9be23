package dev.muster.sharding.entity;

import dev.muster.sharding.observation.Activity;
import dev.muster.sharding.observation.Step.Result;
import dev.muster.sharding.observation.TraceContext;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What an instance is at, as far as somebody times or traces it: a request with its write, or its recovery. Not thread safe: the instance owns it. */
final class Watched {
    /** Nobody does; it never changes. */
    static final Watched NOT = new Watched(null);

    private final @Nullable Activity whole;
    private @Nullable Activity write;

    private Watched(@Nullable Activity whole) {
        this.whole = whole;
    }

    static Watched of(@Nullable Activity activity) {
        return activity == null ? NOT : new Watched(activity);
    }

    /** Runs code of the user. */
    <T> T run(Supplier<T> code) {
        return whole == null ? code.get() : whole.within(code);
    }

    /** A write begins; returns the trace context for the messages and reminders in it. */
    String writes() {
        if (whole == null) {
            return TraceContext.NONE;
        }
        write = whole.persist();
        return Activity.contextOf(write);
    }

    /** The write has so many bytes of events or state. */
    void encoded(int bytes) {
        if (write != null) {
            write.hasBytes(bytes);
        }
    }

    void written() {
        if (write != null) {
            write.end(Result.SUCCESS, null);
        }
    }

    /** The wait for a pipe begins; null if nobody traces it. */
    @Nullable
    Activity pipes() {
        return whole == null ? null : whole.pipe();
    }

    /** It is over, and so is a write that has not been committed. */
    void end(Result result, @Nullable Throwable cause) {
        if (write != null) {
            write.end(result, cause);
        }
        if (whole != null) {
            whole.end(result, cause);
        }
    }
}
