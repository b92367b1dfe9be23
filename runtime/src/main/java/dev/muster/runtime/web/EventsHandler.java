package dev.muster.runtime.web;

/** Chooses the server-sent events for a client that connects. It may block, and must be thread safe. */
@FunctionalInterface
public interface EventsHandler {
    /**
     * Returns the events to send. It is called again each time a browser reconnects.
     *
     * <p>While the stream is open, it is also called with the same request {@linkplain
     * ServerSentEvents#withAccessCheckEvery about once a minute}, and nothing subscribes to that result. If it throws or
     * returns another source, the stream ends and the client reconnects with its current credentials.
     *
     * @throws HttpProblem to refuse the client, for example with status 403
     * @throws Exception on any other failure, which is treated as {@link Handler#handle} describes
     */
    ServerSentEvents open(WebRequest request) throws Exception;
}
