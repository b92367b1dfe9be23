package dev.muster.runtime.api;

import dev.muster.entities.foundation.observation.Observers;
import dev.muster.entities.foundation.observation.Tracer;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/** Finds the trace that an HTTP request belongs to. */
final class CallerTrace {
    private CallerTrace() {}

    /**
     * Returns the parent for the span of the request's ask, or null if the request is not traced. The parent is the web
     * server's own span if there is one, so this must run on the server's thread. Otherwise it is the span in the W3C
     * Trace Context headers.
     */
    static Tracer.@Nullable Parent capture(ActorSystem<?> system, Caller caller) {
        List<String> parents = caller.headers("traceparent");
        List<String> states = caller.headers("tracestate");
        return Observers.of(system)
                .captureParent(
                        parents.size() == 1 ? parents.get(0) : null,
                        states.isEmpty() ? null : String.join(",", states));
    }
}
