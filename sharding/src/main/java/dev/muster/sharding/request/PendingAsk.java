package dev.muster.sharding.request;

import dev.muster.membership.NodeId;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.ProtocolRegistry;
import dev.muster.sharding.codec.SizeEstimator;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.observation.ObservedActivity;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A request of this node that is not answered yet: completes with the reply, or with an {@link EntityException}, on the thread that answers.
 * Whoever waits for it ends it when its time is up, so that this needs no other thread, which somebody else may block. Thread safe.
 */
public final class PendingAsk<R> extends ObservedReply<R> implements ReplyTo {
    private final AskRegistry asks;
    private final AskTarget target;
    private final String entityId;
    private final Class<?> requestClass;
    private final long startNanos;
    private final Duration timeout;
    private volatile @Nullable NodeId sentTo;
    /** What is sent again if it cannot be carried out yet; null when this has ended. Whoever needs it comes after the one who has set it. */
    private @Nullable RequestDelivery delivery;

    /** What whoever waits does first, if the request has not left at once. Another thread may not see it, and has no use for it. */
    private @Nullable Runnable beforeWaitAction;

    private volatile @Nullable Rejection rejection;

    /** What other nodes call it; 0 if it has not left this one. */
    private volatile long correlationId;

    /** The one that was asked before it, until they are swept. */
    private @Nullable PendingAsk<?> previous;

    PendingAsk(AskRegistry asks, AskTarget target, String entityId, Class<?> requestClass, Options options) {
        super(options.activity());
        this.asks = asks;
        this.target = target;
        this.entityId = entityId;
        this.requestClass = requestClass;
        this.startNanos = options.startNanos();
        this.timeout = options.timeout();
    }

    /** When it began, how long it waits, and who observes it. */
    record Options(
            long startNanos, Duration timeout, @Nullable ObservedActivity activity) {}

    /** Why it could not be carried out yet, how often it has been refused, and whether it has been sent again since. */
    private record Rejection(String text, int count, boolean isResent) {}

    @Override
    public R get() throws InterruptedException, ExecutionException {
        awaitUntilDeadline();
        return super.get();
    }

    @Override
    public R get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        if (unit.toNanos(timeout) < deadlineNanos() - asks.elapsedNanos()) {
            prepareToWait();
            return super.get(timeout, unit);
        }
        return get();
    }

    @Override
    public R join() {
        boolean isInterrupted = false;
        while (!isDone()) {
            try {
                awaitUntilDeadline();
            } catch (InterruptedException interrupted) { // which does not end a join
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return super.join();
    }

    private void awaitUntilDeadline() throws InterruptedException {
        prepareToWait();
        try {
            super.get(Math.max(0, deadlineNanos() - asks.elapsedNanos()), TimeUnit.NANOSECONDS);
        } catch (TimeoutException late) {
            asks.onDeadlineReached(this);
        } catch (ExecutionException | CancellationException ended) {
            // whoever waits gets that from super
        }
    }

    private void prepareToWait() {
        IllegalStateException deadlock = isDone()
                ? null
                : asks.threads().checkWaitForReply(target.protocol().name(), entityId);
        if (deadlock != null) {
            completeExceptionally(deadlock);
            release();
        }
        Runnable action = beforeWaitAction;
        if (action != null) {
            action.run();
        }
    }

    public String entityId() {
        return entityId;
    }

    public Class<?> requestClass() {
        return requestClass;
    }

    public Duration timeout() {
        return timeout;
    }

    /** What this is the ask of. Before it is sent. */
    public void setDelivery(RequestDelivery sentDelivery) {
        delivery = sentDelivery;
    }

    /** Its request is held back until the code that asks has ended, unless that waits for the answer: then {@code action} lets it leave. */
    public void setBeforeWaitAction(Runnable action) {
        beforeWaitAction = action;
    }

    /** Why it could not be carried out yet, as a clause; null when that has not happened. */
    @Nullable
    public String lastRejectionReason() {
        Rejection last = rejection;
        return last == null ? null : last.text();
    }

    /** How long it has waited. */
    public Duration elapsed() {
        return Duration.ofNanos(asks.elapsedNanos() - startNanos);
    }

    /** The other node that the request was sent to; null when it was not sent to one, or not yet. */
    @Nullable
    public NodeId sentTo() {
        return sentTo;
    }

    @Override
    public long correlationId() {
        if (correlationId == 0) {
            correlationId = asks.registerRemoteAsk(this);
            if (isDone()) {
                asks.unregisterRemoteAsk(correlationId); // it may have ended before it had one
            }
        }
        return correlationId;
    }

    /** For {@link RecentAsks}, before another thread can see it. */
    void linkTo(@Nullable PendingAsk<?> previousAsk) {
        previous = previousAsk;
    }

    /** The one before, which it forgets, lest one that stays open keeps all before it in memory. */
    @Nullable
    PendingAsk<?> unlinkPrevious() {
        PendingAsk<?> previousAsk = previous;
        previous = null;
        return previousAsk;
    }

    long deadlineNanos() {
        return startNanos + timeout.toNanos();
    }

    @Override
    public long remainingMillis() {
        return Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos() - asks.elapsedNanos()));
    }

    @Override
    public void markSentTo(NodeId node) {
        sentTo = node;
    }

    @Override
    public boolean isFinished() {
        return isDone();
    }

    @Override
    public void requestRetry(RequestDelivery rejectedDelivery, String text) {
        fail(ReplyStatus.NOT_YET, text);
    }

    @Override
    public boolean isOneWay() {
        return false;
    }

    @Override
    public void reply(Class<?> repliedClass, @Nullable Object value) {
        if (isDone()) {
            return;
        }
        if (target.protocol().hasImmutableReply(repliedClass) && SizeEstimator.isCertainlySmall(value)) {
            succeed(value);
        } else {
            ProtocolRegistry protocols = asks.protocols();
            replyEncoded(
                    EncodedReply.encode(protocols, target.protocol(), repliedClass, value, protocols::messageLimit));
        }
    }

    @Override
    public void fail(ReplyStatus status, String text) {
        Rejection last = rejection;
        if (status == ReplyStatus.NOT_YET) {
            retryLater(new Rejection(text, last == null ? 1 : last.count() + 1, false));
        } else if (status == ReplyStatus.NOT_OWNER && last != null) { // its shard moves, perhaps to a newer node
            retryLater(new Rejection(last.text(), last.count() + 1, false));
        } else {
            fail(status.toException(text));
        }
    }

    /** Sends it again after a while, or gives it up when there is no time for that. */
    private void retryLater(Rejection newRejection) {
        rejection = newRejection;
        release();
        sentTo = null;
        correlationId = 0; // a late answer is not taken for the next one
        long delayNanos = AskBackoff.delayNanos(
                newRejection.count(),
                deadlineNanos() - asks.elapsedNanos(),
                ThreadLocalRandom.current().nextDouble());
        if (delayNanos == AskBackoff.NO_RETRY) {
            fail(retriesExhaustedException(newRejection));
        } else if (!isDone()) {
            asks.scheduleResend(this, delayNanos);
        }
    }

    /** The time has come to send it once more. */
    void resend() {
        RequestDelivery toResend = delivery;
        Rejection last = rejection;
        if (toResend != null && last != null && !isDone()) {
            rejection = new Rejection(last.text(), last.count(), true);
            target.resend(toResend);
        }
    }

    private EntityException retriesExhaustedException(Rejection last) {
        return ReplyStatus.NOT_YET.toException(last.text() + "; nothing was done. The request was sent " + last.count()
                + " times in " + elapsed().toMillis() + " ms; retry later");
    }

    /** Nobody has answered; false when somebody has, after all. */
    public boolean expire() {
        if (isDone()) {
            release();
            return false;
        }
        Rejection last = rejection;
        return fail(last == null || last.isResent() ? target.timeoutException(this) : retriesExhaustedException(last));
    }

    /** Also for what comes from another node. */
    @Override
    public void replyEncoded(EncodedReply answer) {
        if (answer.status() != ReplyStatus.SUCCESS) {
            fail(answer.status(), answer.text());
            return;
        }
        recordReplySize(answer.value().size());
        Object value;
        try {
            value = target.protocol().decodeReply(requestClass, answer.value());
        } catch (UnserializableMessage malformed) {
            fail(new UnserializableMessage(
                    target.protocol().name() + " [" + entityId + "] executed " + WireNames.displayName(requestClass)
                            + ", but this node cannot decode the reply: " + malformed.getMessage(),
                    malformed));
            return;
        }
        succeed(value);
    }

    private boolean fail(EntityException failure) {
        boolean isFirst = completeExceptionally(failure);
        release();
        return isFirst;
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // it is what the request declares: R, null only for Void
    private void succeed(@Nullable Object value) {
        complete((R) value);
        release();
    }

    /** No other node has to answer it any more. Also for one that somebody else has completed. */
    void release() {
        if (isDone()) {
            delivery = null;
            beforeWaitAction = null;
        }
        if (correlationId != 0) {
            asks.unregisterRemoteAsk(correlationId);
        }
    }
}
