package dev.muster.runtime.http;

import java.io.IOException;

/** The body of a streaming response, on any web server. No method blocks, and one thread at a time calls them. */
public interface EventSink {
    /** Why the server ends a response. */
    enum Ending {
        /** There are no more events. Those that were written must still reach the client. */
        COMPLETED,
        /** The response ends without waiting for the client, for example because the application is shutting down. */
        ABORTED,
        /** The client has accepted no data for too long. */
        STALLED
    }

    /** Returns whether a write is possible. If not, the sink signals its writer when that changes. */
    boolean isReady() throws IOException;

    /** Writes bytes, which the sink may keep but must not modify. If this fails, the server ends the response. */
    void write(byte[] bytes, int offset, int length) throws IOException;

    /** Returns whether the response can end while the sink is not ready, without blocking a thread. */
    default boolean canDropClient() {
        return true;
    }

    /** Returns whether the client has closed its output, or its whole connection. Any thread may call this. */
    default boolean mayBeGone() {
        return false;
    }

    void end(Ending ending);

    /** Returns whether an idle stream has to send comments, because its connection has no heartbeats. */
    default boolean needsKeepAlive() {
        return true;
    }
}
