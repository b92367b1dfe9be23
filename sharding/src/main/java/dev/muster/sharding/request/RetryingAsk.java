package dev.muster.sharding.request;

import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.WriteFailed;
import dev.muster.sharding.observation.ObservedActivity;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Asks the same again and again until there is an answer that stays, or the time is up. For requests that run once.
 *
 * @param <R> the reply
 */
public final class RetryingAsk<R> {
    /** After this time a request or its answer counts as lost. */
    private static final Duration MAX_ATTEMPT_TIMEOUT = Duration.ofSeconds(3);

    /** Longer timeouts could overflow the arithmetic on nanoseconds. */
    private static final Duration MAX_TOTAL_TIMEOUT = Duration.ofDays(36_500);

    private final AskRegistry asks;
    private final Function<Duration, CompletionStage<R>> sendAttempt;
    private final long deadlineNanos;
    private final CompletableFuture<R> result;
    /** One attempt follows the other. */
    private int failureCount;
    /** The last failure after which the request may have run nevertheless. */
    private @Nullable Throwable lastAmbiguousFailure;

    /** At most for the time {@code totalTimeout}; {@code sendAttempt} makes one attempt that lasts as long as it is told. */
    public RetryingAsk(
            AskRegistry asks,
            Duration totalTimeout,
            Function<Duration, CompletionStage<R>> sendAttempt,
            @Nullable ObservedActivity activity) {
        this.result = new ObservedReply<>(activity);
        this.asks = asks;
        this.sendAttempt = sendAttempt;
        this.deadlineNanos = System.nanoTime() + clamp(totalTimeout).toNanos();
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

    private void startAttempt() {
        if (result.isDone()) { // by whoever asked
            return;
        }
        Duration remaining = Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime()));
        sendAttempt
                .apply(remaining.compareTo(MAX_ATTEMPT_TIMEOUT) < 0 ? remaining : MAX_ATTEMPT_TIMEOUT)
                .whenComplete(this::onAttemptCompleted);
    }

    private void onAttemptCompleted(@Nullable R reply, @Nullable Throwable failure) {
        if (failure == null) {
            result.complete(reply);
            return;
        }
        failureCount++;
        lastAmbiguousFailure =
                failure instanceof AskTimeout || failure instanceof WriteFailed ? failure : lastAmbiguousFailure;
        long delayNanos = AskBackoff.delayNanos(
                failureCount,
                deadlineNanos - System.nanoTime(),
                ThreadLocalRandom.current().nextDouble());
        if (!isRetryable(failure)) {
            result.completeExceptionally(failure);
        } else if (delayNanos == AskBackoff.NO_RETRY) {
            result.completeExceptionally(lastAmbiguousFailure == null ? failure : lastAmbiguousFailure);
        } else {
            asks.schedule(delayNanos, this::startAttempt, () -> result.completeExceptionally(failure));
        }
    }

    /** Whether another attempt may end otherwise. */
    private static boolean isRetryable(Throwable failure) {
        return failure instanceof AskTimeout
                || (failure instanceof NotOwner
                        && !String.valueOf(failure.getMessage()).endsWith(ReplyStatus.OVERTAKEN_SUFFIX))
                || failure instanceof Overloaded
                || failure instanceof WriteFailed;
    }
}
