package dev.muster.runtime.http;

import java.util.Map;

/** Carries one response at a time to a client. Its methods run on its event loop, unless noted. */
interface ResponseChannel {
    /** Runs a task on the event loop, unless the server has stopped. May be called from any thread. */
    void execute(Runnable task);

    void respond(Response response, Runnable onProgress);

    void startStream(Map<String, String> headers, Runnable onWritten);

    /** Writes a part of the body, and runs {@code onWritten} when the socket has taken it. */
    void writeChunk(byte[] bytes, int offset, int length, Runnable onWritten);

    void endStream();

    /** Gives up the response without waiting for the client. */
    void disconnect(String reason);

    /** Returns whether reading cannot reveal a disconnect. May be called from any thread. */
    boolean isInputHidden();
}
