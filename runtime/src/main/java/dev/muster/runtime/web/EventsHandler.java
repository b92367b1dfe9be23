package dev.muster.runtime.web;

/** Chooses the server-sent events for a client that connects. It may block, and must be thread safe. */
@FunctionalInterface
public interface EventsHandler {
    /**
     * Returns the events to send. It is called once for each connection, after the route's {@linkplain
     * Routes#withAccessCheck access check} has passed, and so again when a browser reconnects.
     *
     * @throws HttpProblem to refuse the client, for example with status 403
     * @throws Exception on any other failure, which is treated as {@link Handler#handle} describes
     */
    ServerSentEvents open(WebRequest request) throws Exception;
}
