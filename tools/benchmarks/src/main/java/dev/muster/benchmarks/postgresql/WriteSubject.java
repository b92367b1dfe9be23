package dev.muster.benchmarks.postgresql;

import java.util.concurrent.CompletableFuture;

/** One way of storing events in PostgreSQL. It lives until its JVM exits. */
public interface WriteSubject {
    int PAYLOAD_BYTES = 200;

    /** Prepares a new id for writing, for example by acquiring its journal fence. This step is not measured. */
    CompletableFuture<Writer> open(String id);

    /** Stores the events of one id. The caller starts a write only after the previous one has completed. */
    @FunctionalInterface
    interface Writer {
        /** Starts storing the next event. The future completes after the commit. */
        CompletableFuture<?> write();

        /** Stores the next event and blocks until the commit. */
        default void writeAndWait() {
            write().join();
        }
    }
}
