package dev.muster.runtime.web;

import java.util.concurrent.Callable;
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
    /** Returns whether {@link #openInSession} calls a check of the application, and so may block. */
    public static boolean mayBlock(ServerSentEvents events) {
        return events.access().beforeOpening() != null;
    }

    /**
     * Opens a stream in a web framework, where it also ends with the request's session.
     *
     * @param sessionCheck returns whether the request's session is unchanged; null if it has none
     * @throws HttpProblem if a check refuses the client
     * @throws IllegalStateException if the stream has no check and is not public
     */
    public Flow.Publisher<ServerSentEvent> openInSession(
            ServerSentEvents events, @Nullable Callable<CompletionStage<Boolean>> sessionCheck, Executor pool) {
        return open(
                sessionCheck == null ? events : events.withPassedCheck(sessionCheck::call),
                /* isOnSocket= */ false,
                pool);
    }

    Flow.Publisher<ServerSentEvent> open(ServerSentEvents events, boolean isOnSocket, Executor pool) {
        events.access().requireAllowed();
        // A WebSocket notices a silent client by itself.
        ServerSentEvents served = isOnSocket ? events : RetryStream.withRenewals(events, headers.apply("Accept"));
        return served.open(lastEventId(), marking(), pool);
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
