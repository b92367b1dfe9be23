package dev.muster.runtime.web;

/**
 * Handles an HTTP request to a route. A handler may block, but not indefinitely, and must be thread safe: the built-in
 * server runs up to 16 handlers concurrently, queues 256 further requests, and rejects any more with status 503.
 */
@FunctionalInterface
public interface Handler {
    /**
     * Handles a request and returns the response.
     *
     * @throws HttpProblem to refuse the request; the client gets its status and its explanation
     * @throws IllegalArgumentException if the request is invalid; the client gets status 400, and the message is logged.
     *     It is sent only if Muster has written it for callers, as {@link Json#parse} does
     * @throws dev.muster.sharding.Overloaded if an ask was refused; the client gets status 503 with {@code Retry-After}
     * @throws dev.muster.sharding.RequestRejected if it has a code; the client gets that code and its status
     * @throws Exception on any other failure, which is logged; the client gets status 500 without the details. The same
     *     happens if the handler throws an {@link Error} or returns null.
     */
    WebResponse handle(WebRequest request) throws Exception;
}
