package dev.muster.runtime.web;

import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The part of a route that is specific to server-sent events.
 *
 * @param isSnapshot whether this is an {@link EventStream}. Its supplier is polled, and every client beyond the limit is
 *     instructed to retry
 * @param cutOff counts the clients that were disconnected because they stopped reading
 * @param blockingCallers limits the clients that each occupy a thread of another server in {@link Pages#serve}
 */
record StreamRoute(Source source, boolean isSnapshot, AtomicLong cutOff, Semaphore blockingCallers) {
    StreamRoute(Source source, boolean isSnapshot, AtomicLong cutOff) {
        this(source, isSnapshot, cutOff, new Semaphore(EventStream.MAX_CLIENTS));
    }

    /** Returns the events for one client. Both this method and the publisher may block. */
    @FunctionalInterface
    interface Source {
        Flow.Publisher<ServerSentEvent> open(WebRequest request, boolean isOnSocket, Executor pool) throws Exception;
    }
}
