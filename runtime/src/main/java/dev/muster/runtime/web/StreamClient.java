package dev.muster.runtime.web;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a request for server-sent events reveals about its client, on any web server.
 *
 * @param headers returns a header of the request, or null
 * @param query returns a query parameter, or null
 */
public record StreamClient(Function<String, @Nullable String> headers, Function<String, @Nullable String> query) {
    /**
     * Opens a stream whose request cannot be run again, because a web framework's filters have checked it. A session is checked in place, because a repeated request would keep it from expiring.
     *
     * @param sessionCheck returns whether the request's session is unchanged; null if it has none
     */
    public Flow.Publisher<ServerSentEvent> openBehindFilters(
            ServerSentEvents events,
            boolean hasPrincipal,
            @Nullable Callable<CompletionStage<Boolean>> sessionCheck,
            Executor pool) {
        ServerSentEvents checked = events;
        if (sessionCheck != null) {
            checked = events.alsoCheckedBy(new AccessCheck(sessionCheck, pool));
        } else if (mustRenew(events, hasPrincipal)) {
            checked = events.checkedBy(new AccessCheck(() -> CompletableFuture.completedStage(false), pool));
        }
        return open(checked, /* isOnSocket= */ false);
    }

    /** A program may not reconnect, and an application's own publisher would start over. */
    boolean mustRenew(ServerSentEvents events, boolean hasPrincipal) {
        return events.hasOwnCheckInterval() || (hasPrincipal && isBrowser() && !events.hasOwnPublisher());
    }

    Flow.Publisher<ServerSentEvent> open(ServerSentEvents events, boolean isOnSocket) {
        // A WebSocket notices a silent client by itself.
        ServerSentEvents served = isOnSocket ? events : RetryStream.withRenewals(events, headers.apply("Accept"));
        return served.open(lastEventId(), marking());
    }

    /** A page cannot set the header on a new {@code EventSource}. The script sends the source in a parameter of its own. */
    private @Nullable String lastEventId() {
        String header = headers.apply("Last-Event-ID");
        String id = header != null ? header : query.apply("lastEventId");
        String source = query.apply("lastEventSource");
        return id == null || source == null ? id : id + SourceMarks.SEPARATOR + source;
    }

    private SourceMarks.Frequency marking() {
        String accept = headers.apply("Accept");
        if (accept != null && accept.contains("; muster-source=1")) {
            return SourceMarks.Frequency.ONCE;
        }
        return isBrowser() ? SourceMarks.Frequency.ALWAYS : SourceMarks.Frequency.NEVER;
    }

    private boolean isBrowser() {
        String agent = headers.apply("User-Agent");
        return agent != null && agent.startsWith("Mozilla/");
    }
}
