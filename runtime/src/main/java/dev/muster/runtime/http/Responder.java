package dev.muster.runtime.http;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Sends the response to one request. Only the first response counts. Thread safe. */
public interface Responder {
    void send(Response response);

    /**
     * Sends a response of any size, and waits until it has ended or the thread is interrupted. The number of waiting
     * threads bounds the memory of such responses, so a client that reads is not dropped to make room.
     */
    default void sendAndWait(Response response) {
        send(response);
    }

    /** Sends a response whose body stays in memory anyway, so that only the part being written is charged. */
    default void sendShared(Response response) {
        send(response);
    }

    /**
     * Sends status 200 with headers, and returns the sink for a body of unknown length.
     *
     * @param onReady runs whenever the sink has become ready, and must not block
     */
    EventSink startStream(Map<String, String> headers, Runnable onReady);

    /**
     * Returns the future that completes when the response has been sent, or the client has gone. Its callbacks may run
     * on an event loop.
     */
    CompletableFuture<Void> ended();

    /** Returns whether the request has come through a WebSocket, which notices a silent client by itself. */
    default boolean isOnSocket() {
        return false;
    }
}
