package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.protocol.UnreadValues;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Retries an ask until it succeeds, fails permanently or times out. This is safe only for requests with an idempotency
 * key. Its {@link CallOrder}, if it has one, decides when a refused attempt is repeated.
 *
 * @param <R> the reply type
 */
public final class RetryingAsk<R> extends CallOrder.Member {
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

    /** Whether an attempt has timed out, after which the call has no place in the order. */
    private volatile boolean hasTimedOut;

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
        CallOrder order = order();
        Throwable refusalOfEarlier = order == null ? null : order.beforeFirstAttempt(this);
        if (refusalOfEarlier == null) {
            startAttemptAfter(0);
        } else {
            retryLater(0, 1, RequestFailure.behind(refusalOfEarlier), true);
        }
        return result;
    }

    /** Sets what has to run before a thread blocks on the result. Must be called before {@link #start}. */
    public void setBeforeWaitAction(Runnable action) {
        result.beforeWaitAction = action;
    }

    /** Like {@link #start()}, and runs {@code whenDone} once the result has completed in any way. */
    CompletionStage<R> start(Runnable whenDone) {
        CompletionStage<R> unused = result.whenComplete((reply, failure) -> {
            result.beforeWaitAction = null;
            whenDone.run();
        });
        try {
            return start();
        } catch (RuntimeException | Error thrown) {
            result.completeExceptionally(thrown);
            throw thrown;
        }
    }

    private void startAttemptAfter(int previous) {
        CallOrder order = order();
        if (order != null && previous > 0 && previous == latestAttempt.get()) {
            sendEarlierReserved(order);
        }
        // The caller may have canceled or completed the result.
        if (!result.isDone() && latestAttempt.compareAndSet(previous, previous + 1)) {
            startAttempt(null).whenComplete((reply, failure) -> onAttemptCompleted(previous + 1, reply, failure));
        }
    }

    private void sendEarlierReserved(CallOrder order) {
        for (CallOrder.Member next = order.pollReservedBefore(this);
                next != null;
                next = order.pollReservedBefore(this)) {
            RetryingAsk<?> call = (RetryingAsk<?>) next;
            int number = call.latestAttempt.get();
            if (number != GIVEN_UP) {
                call.startAttemptAfter(number);
            }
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
        CallOrder order = order();
        if (order != null) {
            order.onSentOutOfTurn(this);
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
        noteOutcome(failure);
        boolean waits = false;
        if (number == latestAttempt.get()) {
            if (result.currentAttempt instanceof ObservedReply<?> attempt) {
                result.setReplyBytes(attempt.replyBytes());
            }
            boolean isReserved = result.currentAttempt instanceof PendingAsk<?> attempt && attempt.isPositionReserved();
            result.currentAttempt = null;
            waits = updateOrder(failure, isReserved);
        }
        if (failure == null) {
            result.complete(reply);
        } else if (isRetryable(failure)) {
            retryLater(number, number, failure, waits);
        } else {
            giveUp(number, failure);
        }
    }

    private void noteOutcome(@Nullable Throwable failure) {
        if (failure != null && isAmbiguous(failure)) {
            lastAmbiguousFailure = failure;
        } else if (failure instanceof EntityException typed && typed.outcome() == RequestOutcome.UNKNOWN) {
            wasParked = true; // No other failure with an unknown outcome is retried.
        }
    }

    /** Reports the end of an attempt, and returns whether the next one has to wait for its turn. */
    private boolean updateOrder(@Nullable Throwable failure, boolean isReserved) {
        CallOrder order = order();
        if (order == null) {
            return false;
        }
        boolean isRetried = failure != null && isRetryable(failure);
        boolean wasRefused = failure instanceof EntityException typed
                && typed.outcome() == RequestOutcome.NOT_APPLIED
                && (isRetried || typed.reason() == FailureReason.OVERTAKEN);
        if (failure instanceof AskTimeout) {
            hasTimedOut = true;
            order.onTimedOut(this);
        } else if (!wasRefused || isReserved) {
            order.onAccepted(this);
        }
        if (isReserved) {
            order.onReserved(this);
        }
        if (failure != null && isRetried && !isReserved && !hasTimedOut) {
            order.onRefused(this, failure);
            return true;
        }
        if (order.onAttemptEnded(this)) {
            asks.executor().execute(() -> releaseWaiting(order)); // This thread may be running an entity.
        }
        return false;
    }

    private static void releaseWaiting(CallOrder order) {
        for (CallOrder.Member next = order.release(); next != null; next = order.release()) {
            RetryingAsk<?> call = (RetryingAsk<?>) next;
            int number = call.latestAttempt.get();
            if (order.isOvertaken(call) && !call.mayHaveRun()) {
                call.giveUp(number, RequestFailure.behind(order.lastRefusal()));
            } else if (number != GIVEN_UP) {
                call.startAttemptAfter(number);
            }
        }
    }

    private boolean mayHaveRun() {
        return wasParked || lastAmbiguousFailure != null;
    }

    /**
     * Follows an attempt with another after a backoff, or gives up if too little time remains.
     *
     * @param backoffs how many backoffs there have been, including this one
     * @param waits whether the call is waiting in its {@link CallOrder}
     */
    private void retryLater(int number, int backoffs, Throwable failure, boolean waits) {
        long delayNanos = AskBackoff.delayNanos(
                backoffs,
                deadlineNanos - asks.platform().nanoTime(),
                asks.platform().random().nextDouble());
        if (delayNanos == AskBackoff.NO_RETRY) {
            giveUp(number, failure);
            return;
        }
        asks.schedule(
                delayNanos,
                waits ? () -> takeTurn(number, backoffs, failure) : () -> startAttemptAfter(number),
                () -> giveUp(number, failure));
    }

    private void takeTurn(int number, int backoffs, Throwable failure) {
        if (number != latestAttempt.get()) {
            return;
        }
        switch (Objects.requireNonNull(order()).onBackoffEnded(this, mayHaveRun())) {
            case SEND -> startAttemptAfter(number);
            case WAIT -> retryLater(number, backoffs + 1, failure, true);
            case FAIL -> giveUp(number, failure);
            case NONE -> {}
        }
    }

    /** Fails the ask. A failure that describes only the last attempt must not hide that an earlier one may have run. */
    private void giveUp(int number, Throwable lastFailure) {
        if (number == GIVEN_UP || !latestAttempt.compareAndSet(number, GIVEN_UP)) {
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
        return UnreadValues.isPartialReply(failure)
                || (failure instanceof EntityException typed && RequestFailure.coversEarlierAttempts(typed.reason()));
    }

    /** An overtaken request is not retried, because it would arrive out of order. */
    private static boolean isRetryable(Throwable failure) {
        return failure instanceof EntityException typed
                && !UnreadValues.isPartialReply(failure)
                && switch (typed.reason()) {
                    case TIMEOUT, WRITE_FAILED, UNAVAILABLE, OVERLOADED -> true;
                    default -> false;
                };
    }

    /** The caller's future. It does not refer to the request once it is complete, because the caller may keep it. */
    private static final class Result<R> extends ObservedReply<R> {
        private final Platform platform;
        private volatile @Nullable CompletionStage<R> currentAttempt;

        /** Only the thread that has set it needs to see it. */
        private @Nullable Runnable beforeWaitAction;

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
            Runnable action = beforeWaitAction;
            beforeWaitAction = null;
            try {
                if (action != null && !isDone()) {
                    action.run();
                }
            } catch (IllegalStateException forbidden) {
                completeExceptionally(forbidden);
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
