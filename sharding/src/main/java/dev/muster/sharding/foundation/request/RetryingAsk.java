package dev.muster.sharding.foundation.request;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.foundation.observation.ObservedActivity;
import dev.muster.sharding.foundation.threads.Platform;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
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

    private final AskRegistry asks;
    private final Function<Duration, CompletionStage<R>> sendAttempt;
    private final long deadlineNanos;
    private final Result<R> result;
    /** Needs no synchronization, because attempts never overlap. */
    private int failureCount;
    /** The last failure that left it open whether the request was executed. */
    private @Nullable Throwable lastAmbiguousFailure;
    /** Whether the handler has run for an attempt, and has deferred a reply that never came. */
    private boolean wasParked;

    /**
     * Creates an ask that retries for at most {@code totalTimeout}. {@code sendAttempt} makes one attempt with the
     * timeout passed to it.
     */
    public RetryingAsk(
            AskRegistry asks,
            Duration totalTimeout,
            Function<Duration, CompletionStage<R>> sendAttempt,
            @Nullable ObservedActivity activity) {
        this.result = new Result<>(asks.platform(), activity);
        this.asks = asks;
        this.sendAttempt = sendAttempt;
        this.deadlineNanos = asks.platform().nanoTime() + clamp(totalTimeout).toNanos();
    }

    private static Duration clamp(Duration timeout) {
        return timeout.isNegative()
                ? Duration.ZERO
                : timeout.compareTo(MAX_TOTAL_TIMEOUT) > 0 ? MAX_TOTAL_TIMEOUT : timeout;
    }

    public CompletionStage<R> start() {
        startAttempt();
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

    private void startAttempt() {
        if (result.isDone()) { // The caller has canceled or completed it.
            return;
        }
        Duration remaining =
                Duration.ofNanos(Math.max(1, deadlineNanos - asks.platform().nanoTime()));
        CompletionStage<R> attempt =
                sendAttempt.apply(remaining.compareTo(MAX_ATTEMPT_TIMEOUT) < 0 ? remaining : MAX_ATTEMPT_TIMEOUT);
        result.currentAttempt = attempt;
        attempt.whenComplete(this::onAttemptCompleted);
    }

    @SuppressWarnings("NullAway") // The reply is null only if its type is Void.
    private void onAttemptCompleted(@Nullable R reply, @Nullable Throwable failure) {
        if (result.currentAttempt instanceof ObservedReply<?> attempt) {
            result.setReplyBytes(attempt.replyBytes());
        }
        result.currentAttempt = null;
        if (failure == null) {
            result.complete(reply);
            return;
        }
        failureCount++;
        if (isAmbiguous(failure)) {
            lastAmbiguousFailure = failure;
        } else if (failure instanceof EntityException typed && typed.outcome() == RequestOutcome.UNKNOWN) {
            wasParked = true; // No other failure with an unknown outcome is retried.
        }
        long delayNanos = AskBackoff.delayNanos(
                failureCount,
                deadlineNanos - asks.platform().nanoTime(),
                asks.platform().random().nextDouble());
        if (!isRetryable(failure) || delayNanos == AskBackoff.NO_RETRY) {
            giveUp(failure);
        } else {
            asks.schedule(delayNanos, this::startAttempt, () -> giveUp(failure));
        }
    }

    /** Fails the ask. A failure that describes only the last attempt must not hide that an earlier one may have run. */
    private void giveUp(Throwable lastFailure) {
        Throwable ambiguous = lastAmbiguousFailure;
        if (ambiguous != null && !isAmbiguous(lastFailure) && !coversEarlierAttempts(lastFailure)) {
            ambiguous.addSuppressed(lastFailure);
            result.completeExceptionally(ambiguous);
        } else if (wasParked && lastFailure instanceof EntityException typed) {
            result.completeExceptionally(RequestFailure.afterParkedAttempt(typed));
        } else {
            result.completeExceptionally(lastFailure);
        }
    }

    private static boolean isAmbiguous(Throwable failure) {
        return failure instanceof EntityException typed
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
