package dev.muster.benchmarks.load;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** One entity, as the sender of a subject reaches it. */
public interface TargetEntity {
    /**
     * Where answers are taken: on the thread that has them. Pekko's stages would hand each to the common pool otherwise,
     * which on two processors starts a thread for each.
     */
    Executor DIRECT_EXECUTOR = Runnable::run;

    /** Tells it sixteen bytes. */
    void tellAdd(long sender, long sequence);

    /** Tells it a numbered message. */
    void tellNumbered(long sender, long sequence, long sentNanos);

    /** Asks it with sixteen bytes. */
    CompletionStage<?> ask(long sender, long sequence);

    /** Asks for the id of the process it lives in. */
    CompletionStage<?> askProcessId();

    /** Asks when it came into memory; gives the answer up after {@code timeout}. */
    CompletionStage<?> askActivationNanos(Duration timeout);
}
