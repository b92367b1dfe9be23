package dev.muster.runtime.source;

import java.util.concurrent.CompletionStage;

/** Receives the records that a source's function finds {@linkplain UnreadableRecord unreadable} or an entity rejects. */
@FunctionalInterface
public interface DeadLetters extends AutoCloseable {
    /**
     * Stores a dead letter. It is sent at least once, and again until the stage succeeds. Calls run in parallel and in
     * any order. One that blocks or waits for a minute is interrupted and repeated.
     */
    CompletionStage<?> send(DeadLetter letter);

    /** Returns the instance that one node uses and closes. Like {@link PartitionedLog#open}, this must not block. */
    default DeadLetters open() {
        return this;
    }

    @Override
    default void close() {}
}
