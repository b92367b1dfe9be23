package dev.muster.benchmarks.load;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** A reference to one counter entity that hides the messaging API of the subject. */
public interface TargetEntity {
    /**
     * Runs reply callbacks on the completing thread. Pekko's completion stages would otherwise pass each callback to
     * the common pool, which on two processors starts a new thread every time.
     */
    Executor DIRECT_EXECUTOR = Runnable::run;

    /** Sends a one-way message with a 16-byte payload. */
    void tellAdd(long sender, long sequence);

    /** Sends a numbered one-way message whose arrival is logged. */
    void tellNumbered(long sender, long sequence, long sentNanos);

    /** Sends a request with a 16-byte payload. */
    CompletionStage<?> ask(long sender, long sequence);

    /** Requests the id of the process that hosts the entity. */
    CompletionStage<?> askProcessId();

    /** Requests the entity's activation time, on the clock of {@code System.nanoTime()}. */
    CompletionStage<?> askActivatedAtNanos(Duration timeout);
}
