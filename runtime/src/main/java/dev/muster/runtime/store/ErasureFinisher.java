package dev.muster.runtime.store;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.persistence.store.Erasures;
import dev.muster.persistence.store.Erasures.Unfinished;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Finishes the erasures that a store lists, so that none depends on its caller or on the node that began it. Every node
 * does this, because it needs no fence and is safe to repeat. Rounds must not overlap.
 */
final class ErasureFinisher {
    static final Duration POLL_INTERVAL = Duration.ofSeconds(10);
    static final int MAX_PER_ROUND = 1000;

    private static final Logger LOG = OneLineLogger.of(ErasureFinisher.class);

    private final Erasures erasures;
    private volatile int failedCount;

    ErasureFinisher(Erasures erasures) {
        this.erasures = erasures;
    }

    /** Returns how many erasures the last round could not finish. */
    int failedCount() {
        return failedCount;
    }

    /** Tries each listed erasure once, and returns the delay before the next round. */
    CompletableFuture<Duration> runRound() {
        return erasures.listUnfinished(MAX_PER_ROUND).thenCompose(this::finishEach);
    }

    private CompletableFuture<Duration> finishEach(List<Unfinished> listed) {
        AtomicInteger failures = new AtomicInteger();
        AtomicReference<@Nullable String> lastFailure = new AtomicReference<>();
        CompletableFuture<?> round = CompletableFuture.completedFuture(true);
        for (Unfinished erasure : listed) {
            round = round.thenCompose(previous -> erasures.finish(erasure)).handle((finished, failure) -> {
                if (failure != null) {
                    failures.incrementAndGet();
                    lastFailure.set("[" + erasure.persistenceId() + "]: " + ErasureJobs.messageOf(failure));
                }
                return true;
            });
        }
        return round.thenApply(tried -> {
            if (failures.get() > 0 && failedCount == 0) {
                LOG.warn(
                        "Failed to finish {} erasures, which muster ctl erasures lists; retrying every {} s. The last was {}",
                        failures.get(),
                        Backoff.MAX_STORE_DELAY.toSeconds(),
                        lastFailure.get());
            }
            failedCount = failures.get();
            return failures.get() > 0 ? Backoff.MAX_STORE_DELAY : POLL_INTERVAL;
        });
    }
}
