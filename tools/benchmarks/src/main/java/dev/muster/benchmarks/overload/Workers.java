package dev.muster.benchmarks.overload;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** The entities of one subject. Each of them passes its requests to the node's {@link Computation}. */
interface Workers {
    /** Asks an entity to run the computation for the given {@linkplain Computation#generation generation}. */
    CompletionStage<Long> ask(String id, int generation, Duration timeout);

    /** Returns whether the failure is a timeout or a refusal, after which a caller tries again. */
    boolean isRetryable(Throwable failure);
}
