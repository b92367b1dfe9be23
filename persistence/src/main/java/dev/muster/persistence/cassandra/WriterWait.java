package dev.muster.persistence.cassandra;

import dev.muster.persistence.cassandra.index.AsyncClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Times one wait for a write that has been announced but not yet applied. */
final class WriterWait {
    /**
     * How long the wait lasts before the writer is taken for dead and locked out. Must exceed the duration of a write
     * including all its retries.
     */
    static final Duration MAX_WAIT = Duration.ofSeconds(15);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private final AsyncClock clock;
    private final long announcedSecond;
    private final long startNanos;

    WriterWait(AsyncClock clock, long announcedSecond) {
        this.clock = clock;
        this.announcedSecond = announcedSecond;
        this.startNanos = clock.nanos();
    }

    /** Also measures the wait itself, because the announcement may be dated in the future. */
    boolean isOverdue() {
        return clock.millis() / 1000 - announcedSecond > MAX_WAIT.toSeconds()
                || clock.nanos() - startNanos > MAX_WAIT.toNanos();
    }

    /** Completes when the write should be checked again. */
    CompletableFuture<Boolean> pause() {
        return clock.completeAfter(POLL_INTERVAL);
    }
}
