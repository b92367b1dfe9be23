package dev.muster.benchmarks.overload;

import dev.muster.benchmarks.load.TargetEntity;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Makes calls that are retried after a timeout or a refusal, as an application's callers would. Thread safe. */
final class RetryingCallers implements AutoCloseable {
    static final int RETRIES = 2;
    static final Duration MIN_PAUSE = Duration.ofMillis(50);
    static final Duration MAX_PAUSE = Duration.ofMillis(150);

    private final Workers workers;
    private final int generation;
    private final Duration timeout;
    private final ScheduledExecutorService retryTimer = Executors.newSingleThreadScheduledExecutor();
    private final AtomicReference<@Nullable Throwable> unexpectedFailure = new AtomicReference<>();

    RetryingCallers(Workers workers, int generation, Duration timeout) {
        this.workers = workers;
        this.generation = generation;
        this.timeout = timeout;
    }

    /**
     * Starts a call without waiting for it.
     *
     * @param onUsefulReply gets the {@code System.nanoTime()} of the reply, at most once, and only if an attempt was
     *     answered within its timeout
     */
    void call(String id, LongConsumer onUsefulReply) {
        attempt(id, RETRIES, onUsefulReply);
    }

    /**
     * Abandons the remaining retries.
     *
     * @throws IllegalStateException if a call failed for another reason than overload
     */
    @Override
    public synchronized void close() {
        retryTimer.shutdownNow();
        Throwable failure = unexpectedFailure.get();
        if (failure != null) {
            throw new IllegalStateException("A call failed with " + failure, failure);
        }
    }

    private void attempt(String id, int retriesLeft, LongConsumer onUsefulReply) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        workers.ask(id, generation, timeout)
                .whenCompleteAsync(
                        (reply, failure) -> {
                            long nowNanos = System.nanoTime();
                            // A subject's timer can be late, so the benchmark's own clock decides what is in time.
                            if (failure == null && nowNanos - deadlineNanos <= 0) {
                                onUsefulReply.accept(nowNanos);
                            } else if (failure != null && !workers.isRetryable(unwrap(failure))) {
                                unexpectedFailure.compareAndSet(null, failure);
                            } else if (retriesLeft > 0) {
                                retryLater(() -> attempt(id, retriesLeft - 1, onUsefulReply));
                            }
                        },
                        TargetEntity.DIRECT_EXECUTOR);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // An attempt reports its failure through its own stage.
    private synchronized void retryLater(Runnable retry) {
        if (!retryTimer.isShutdown()) {
            long pauseNanos = ThreadLocalRandom.current().nextLong(MIN_PAUSE.toNanos(), MAX_PAUSE.toNanos());
            retryTimer.schedule(retry, pauseNanos, TimeUnit.NANOSECONDS);
        }
    }

    private static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
