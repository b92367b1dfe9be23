package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Retries an ask until it succeeds, fails permanently or times out. This is safe only for requests with an idempotency
 * key.
 *
 * @param <R> the reply type
 */
public final class RetryingAsk<R> {
    /** After this time the request or its reply is considered lost, and the ask is retried. */
    private static final Duration MAX_ATTEMPT_TIMEOUT = Duration.ofSeconds(3);

    /** Longer timeouts could overflow the arithmetic on nanoseconds. */
    private static final Duration MAX_TOTAL_TIMEOUT = Duration.ofDays(36_500);

    private static final int GIVEN_UP = -1;

    private final AskRegistry asks;
    private final Attempts<R> attempts;
    private final long startNanos;
    private final long deadlineNanos;
    private final Result<R> result;

    /** The number of the latest attempt. Only that one may be followed by another, or fail the ask. */
    private final AtomicInteger latestAttempt = new AtomicInteger();

    /** The last failure that left it open whether the request was executed. */
    private volatile @Nullable Throwable lastAmbiguousFailure;

    /** Whether the handler has run for an attempt, and has deferred a reply that never came. */
    private volatile boolean wasParked;

    /** Makes the attempts of one request. */
    @FunctionalInterface
    public interface Attempts<R> {
        /**
         * Starts an attempt.
         *
         * @param send sends it; null for the usual route
         */
        CompletionStage<R> start(Duration timeout, @Nullable Consumer<RequestDelivery> send);
    }

    /** Creates an ask that retries for at most {@code totalTimeout}. */
    public RetryingAsk(
            AskRegistry asks, Duration totalTimeout, Attempts<R> attempts, @Nullable ObservedActivity activity) {
        this.result = new Result<>(asks.platform(), activity);
        this.asks = asks;
        this.attempts = attempts;
        this.startNanos = asks.platform().nanoTime();
        this.deadlineNanos = startNanos + clamp(totalTimeout).toNanos();
    }

    private static Duration clamp(Duration timeout) {
        return timeout.isNegative()
                ? Duration.ZERO
                : timeout.compareTo(MAX_TOTAL_TIMEOUT) > 0 ? MAX_TOTAL_TIMEOUT : timeout;
    }

    public CompletionStage<R> start() {
        startAttemptAfter(0);
        return result;
    }

    /** Like {@link #start()}, and runs {@code whenDone} once the result has completed in any way. */
    CompletionStage<R> start(Runnable whenDone) {
        CompletionStage<R> unused = result.whenComplete((reply, failure) -> whenDone.run());
        try {
            return start();
        } catch (RuntimeException | Error thrown) {
            result.completeExceptionally(thrown);
            throw thrown;
        }
    }

    private void startAttemptAfter(int previous) {
        // The caller may have canceled or completed the result.
        if (!result.isDone() && latestAttempt.compareAndSet(previous, previous + 1)) {
            startAttempt(null).whenComplete((reply, failure) -> onAttemptCompleted(previous + 1, reply, failure));
        }
    }

    /**
     * Cancels the current attempt, which must not be on its way to an entity, or ends the backoff. Passes a new attempt
     * to {@code send}, unless the ask has ended. The caller may hold a lock, so the outcome is handled on another thread.
     */
    void renewAttempt(Consumer<RequestDelivery> send) {
        int number = latestAttempt.updateAndGet(latest -> latest == GIVEN_UP ? latest : latest + 1);
        if (number == GIVEN_UP || result.isDone()) {
            return;
        }
        if (result.currentAttempt instanceof PendingAsk<?> replaced) {
            if (replaced.wasParked()) {
                wasParked = true;
            }
            replaced.cancel(false);
        }
        startAttempt(send)
                .whenCompleteAsync((reply, failure) -> onAttemptCompleted(number, reply, failure), asks.executor());
    }

    private CompletionStage<R> startAttempt(@Nullable Consumer<RequestDelivery> send) {
        Duration remaining =
                Duration.ofNanos(Math.max(1, deadlineNanos - asks.platform().nanoTime()));
        CompletionStage<R> attempt =
                attempts.start(remaining.compareTo(MAX_ATTEMPT_TIMEOUT) < 0 ? remaining : MAX_ATTEMPT_TIMEOUT, send);
        result.currentAttempt = attempt;
        return attempt;
    }

    @SuppressWarnings("NullAway") // The reply is null only if its type is Void.
    private void onAttemptCompleted(int number, @Nullable R reply, @Nullable Throwable failure) {
        if (number == latestAttempt.get()) {
            if (result.currentAttempt instanceof ObservedReply<?> attempt) {
                result.setReplyBytes(attempt.replyBytes());
            }
            result.currentAttempt = null;
        }
        if (failure == null) {
            result.complete(reply);
            return;
        }
        if (isAmbiguous(failure)) {
            lastAmbiguousFailure = failure;
        } else if (failure instanceof EntityException typed && typed.outcome() == RequestOutcome.UNKNOWN) {
            wasParked = true; // No other failure with an unknown outcome is retried.
        }
        long delayNanos = AskBackoff.delayNanos(
                number,
                deadlineNanos - asks.platform().nanoTime(),
                asks.platform().random().nextDouble());
        if (!isRetryable(failure) || delayNanos == AskBackoff.NO_RETRY) {
            giveUp(number, failure);
        } else {
            asks.schedule(delayNanos, () -> startAttemptAfter(number), () -> giveUp(number, failure));
        }
    }

    /** Fails the ask. A failure that describes only the last attempt must not hide that an earlier one may have run. */
    private void giveUp(int number, Throwable lastFailure) {
        if (!latestAttempt.compareAndSet(number, GIVEN_UP)) {
            return;
        }
        Throwable ambiguous = lastAmbiguousFailure;
        if (ambiguous != null && !isAmbiguous(lastFailure) && !coversEarlierAttempts(lastFailure)) {
            Throwable reported = forWholeCall(ambiguous);
            reported.addSuppressed(lastFailure);
            result.completeExceptionally(reported);
        } else if (wasParked && lastFailure instanceof EntityException typed) {
            result.completeExceptionally(forWholeCall(RequestFailure.afterParkedAttempt(typed)));
        } else {
            result.completeExceptionally(forWholeCall(lastFailure));
        }
    }

    /** Gives a timeout the time that the caller has waited, instead of that of one attempt. */
    private Throwable forWholeCall(Throwable failure) {
        if (!(failure instanceof AskTimeout last)) {
            return failure;
        }
        long waitedNanos = Math.min(asks.platform().nanoTime() - startNanos, deadlineNanos - startNanos);
        return RequestFailure.withWait(last, Duration.ofNanos(waitedNanos), last.outcome());
    }

    private static boolean isAmbiguous(Throwable failure) {
        return failure instanceof EntityException typed
                && typed.outcome() != RequestOutcome.NOT_APPLIED
                && (typed.reason() == FailureReason.TIMEOUT || typed.reason() == FailureReason.WRITE_FAILED);
    }

    private static boolean coversEarlierAttempts(Throwable failure) {
        return failure instanceof EntityException typed && RequestFailure.coversEarlierAttempts(typed.reason());
    }

    /** An overtaken request is not retried, because it would arrive out of order. */
    private static boolean isRetryable(Throwable failure) {
        return failure instanceof EntityException typed
                && switch (typed.reason()) {
                    case TIMEOUT, WRITE_FAILED, UNAVAILABLE, OVERLOADED -> true;
                    default -> false;
                };
    }

    /** The caller's future. It does not refer to the request once it is complete, because the caller may keep it. */
    private static final class Result<R> extends ObservedReply<R> {
        private final Platform platform;
        private volatile @Nullable CompletionStage<R> currentAttempt;

        Result(Platform platform, @Nullable ObservedActivity activity) {
            super(activity);
            this.platform = platform;
        }

        @Override
        Platform platform() {
            return platform;
        }

        /** An attempt that a handler has made is held until the handler returns, unless the handler waits for it. */
        private long prepareToWait(long timeoutNanos) {
            if (currentAttempt instanceof PendingAsk<?> attempt && !attempt.isDone()) {
                attempt.prepareToWait();
            }
            return platform().beforeBlocking(this, timeoutNanos);
        }

        @Override
        public R join() {
            prepareToWait(Long.MAX_VALUE);
            return super.join();
        }

        @Override
        public R get() throws InterruptedException, ExecutionException {
            prepareToWait(Long.MAX_VALUE);
            return super.get();
        }

        @Override
        public R get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
            return super.get(prepareToWait(unit.toNanos(timeout)), TimeUnit.NANOSECONDS);
        }
    }
}
