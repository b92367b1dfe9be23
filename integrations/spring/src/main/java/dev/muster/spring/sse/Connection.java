package dev.muster.spring.sse;

import java.io.IOException;

/** A non-blocking HTTP response. A {@link ClientStream} calls it from one thread at a time. */
interface Connection {
    /** Why the server ends a response. */
    enum Ending {
        /** There are no more events. Those that were written must still reach the client. */
        COMPLETED,
        /** The response ends without waiting for the client, for example because the application is shutting down. */
        ABORTED,
        /** The client has accepted no data for too long. */
        STALLED
    }

    /** Returns whether a write is possible. If not, {@link ClientStream#drain} is called when that changes. */
    boolean isReady() throws IOException;

    void write(byte[] bytes) throws IOException;

    /** Returns whether {@link Ending#STALLED} frees the unsent bytes at once, without blocking a thread. */
    default boolean canDropClient() {
        return true;
    }

    void end(Ending ending);
}
