package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.SizeEstimator;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.membership.NodeId;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WriteFailed;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * An ask from this node that is waiting for its reply. It completes with the reply or an {@link EntityException}, on
 * the thread that delivers the reply.
 *
 * <p>A thread that blocks on this future expires it at the deadline itself, so a timeout does not depend on another
 * thread that might be blocked too. Thread safe.
 */
public final class PendingAsk<R> extends ObservedReply<R> implements ExpiringAsk {
    private static final long MAX_UNCHARGED_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    @SuppressWarnings("rawtypes") // A class literal cannot carry a type argument.
    private static final AtomicIntegerFieldUpdater<PendingAsk> CHARGED_BYTES =
            AtomicIntegerFieldUpdater.newUpdater(PendingAsk.class, "chargedBytes");

    @SuppressWarnings("rawtypes") // A class literal cannot carry a type argument.
    private static final AtomicReferenceFieldUpdater<PendingAsk, Sequel> WAIT =
            AtomicReferenceFieldUpdater.newUpdater(PendingAsk.class, Sequel.class, "waitSequel");

    private final AskRegistry asks;
    private final AskTarget target;
    private final String entityId;
    private final Class<?> requestClass;
    private final long startNanos;
    private final Duration timeout;
    private volatile @Nullable NodeId sentTo;
    /**
     * The delivery to resend if the owner cannot execute it yet; null once the ask has completed. It is not volatile
     * because it is set before the request is sent, which happens before any resend.
     */
    private @Nullable RequestDelivery delivery;

    /**
     * Runs before a thread blocks on this ask, if the request has been held back. It is not volatile because only the
     * thread that set it needs to see it.
     */
    private @Nullable Runnable beforeWaitAction;

    private volatile int chargedBytes;
    private int laterAttemptsMillis;

    /** Whether the reply is passed on to a caller of the HTTP API. It is set before the request is sent. */
    private boolean isForOutsideCaller;

    private volatile @Nullable Rejection rejection;

    /** What follows the request's wait on this node, or null if it is not waiting. */
    private volatile @Nullable Sequel waitSequel;

    /** Whether a handler has run for an attempt and deferred its reply, before the request was returned for a retry. */
    private volatile boolean wasParked;

    /** Whether the entity has refused this attempt, and keeps its place in the queue for the next. */
    private volatile boolean isPositionReserved;

    /** The id that a reply from another node refers to; 0 if the request has not left this node. */
    private volatile long correlationId;

    /** The next older ask in {@link RecentAsks}, until the list is swept. */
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

    /** The start time, the timeout and the optional instrumentation of an ask. */
    record Options(
            long startNanos, Duration timeout, @Nullable ObservedActivity activity) {}

    /**
     * The latest reason why the owner could not execute the request yet, the number of rejections, and what followed.
     * The resend and the deadline can coincide. Only one of them may take effect, or the caller would get "nothing was
     * done" for a request that is on its way.
     */
    private record Rejection(String text, int count, AtomicReference<Sequel> sequel) {
        Rejection(String text, int count) {
            this(text, count, new AtomicReference<>(Sequel.UNDECIDED));
        }

        /** Returns whether this is a {@link FailureCodec#timeoutCause}, after which the request is not sent again. */
        boolean isTimeoutCause() {
            return count == 0;
        }

        /** Chooses what follows, unless that is already decided. Returns whether {@code wanted} follows. */
        boolean decide(Sequel wanted) {
            return sequel.compareAndSet(Sequel.UNDECIDED, wanted) || sequel.get() == wanted;
        }
    }

    private enum Sequel {
        UNDECIDED,
        RESENT,
        EXPIRED
    }

    @Override
    public R get() throws InterruptedException, ExecutionException {
        awaitUntilDeadline();
        return super.get();
    }

    @Override
    public R get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        if (unit.toNanos(timeout) < deadlineNanos() - asks.elapsedNanos()) {
            prepareToWait();
            return super.get(platform().beforeBlocking(this, unit.toNanos(timeout)), TimeUnit.NANOSECONDS);
        }
        return get();
    }

    @Override
    public R join() {
        boolean isInterrupted = false;
        while (!isDone()) {
            try {
                awaitUntilDeadline();
            } catch (InterruptedException interrupted) { // join() is not interruptible.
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
            super.get(
                    platform().beforeBlocking(this, Math.max(0, deadlineNanos() - asks.elapsedNanos())),
                    TimeUnit.NANOSECONDS);
        } catch (TimeoutException late) {
            asks.onDeadlineReached(this);
        } catch (ExecutionException | CancellationException ended) {
            // The caller receives this failure from the superclass.
        }
    }

    void prepareToWait() {
        IllegalStateException deadlock = isDone()
                ? null
                : asks.threads().checkWaitForReply(target.protocol().name(), entityId);
        if (deadlock != null) {
            completeExceptionally(deadlock);
            release();
        }
        Runnable action = beforeWaitAction;
        try {
            if (action != null) {
                action.run();
            }
        } catch (IllegalStateException forbidden) {
            completeExceptionally(forbidden);
            release();
        }
    }

    @Override
    Platform platform() {
        return asks.platform();
    }

    public String entityId() {
        return entityId;
    }

    public Class<?> requestClass() {
        return requestClass;
    }

    /** Returns whether this is the poll of a subscription. Its reply is left encoded, and nobody waits for its end. */
    public boolean isPoll() {
        return requestClass == WatchKey.class;
    }

    boolean wasParked() {
        return wasParked;
    }

    public Duration timeout() {
        return timeout;
    }

    /** Returns the request, or null if the ask has completed or is still being prepared. */
    @Nullable
    RequestDelivery delivery() {
        return delivery;
    }

    /** Stores the delivery for retries. Must be called before the request is sent. */
    public void setDelivery(RequestDelivery sentDelivery) {
        delivery = sentDelivery;
    }

    /**
     * Like {@link #setDelivery}, for the request of a caller, which is charged to the memory budget. Fails the ask and
     * returns false if there is no room for it.
     */
    public boolean trySetDelivery(RequestDelivery sentDelivery) {
        if (sentDelivery.key() != null) { // The call that makes this attempt has been charged.
            delivery = sentDelivery;
            return true;
        }
        int bytes = sentDelivery.estimatedBytes();
        boolean isLarge = bytes > AskCharges.MAX_SMALL_BYTES;
        if ((isLarge || asks.charges().isTight()) && !asks.charges().hasRoom(holder(), bytes)) {
            fail(ReplyStatus.OVERLOADED, asks.recordRefusal(sentDelivery.label()));
            return false;
        }
        delivery = sentDelivery;
        if (isLarge) {
            charge(sentDelivery);
        }
        return true;
    }

    /** Charges a caller's ask that has not been answered promptly. */
    void chargeIfWaiting(long nowNanos) {
        RequestDelivery waiting = delivery;
        if (chargedBytes == 0
                && nowNanos - startNanos > MAX_UNCHARGED_NANOS
                && waiting != null
                && waiting.key() == null) {
            charge(waiting);
        }
    }

    private void charge(RequestDelivery kept) {
        if (CHARGED_BYTES.compareAndSet(this, 0, kept.estimatedBytes())) {
            asks.charges().charge(holder(), kept.estimatedBytes());
            if (isDone()) {
                releaseCharge();
            }
        }
    }

    private void releaseCharge() {
        int bytes = chargedBytes == 0 ? 0 : CHARGED_BYTES.getAndSet(this, 0);
        if (bytes != 0) {
            asks.charges().charge(holder(), -bytes);
        }
    }

    private AskCharges.Holder holder() {
        return new AskCharges.Holder(target, entityId, requestClass);
    }

    /** Sets how much longer the caller keeps retrying after this attempt. Must be called before the request is sent. */
    public void setLaterAttemptsMillis(int millis) {
        laterAttemptsMillis = millis;
    }

    /** Lets the reply lack components of another release. Must be called before the request is sent. */
    public void setForOutsideCaller(boolean isOutside) {
        isForOutsideCaller = isOutside;
    }

    /**
     * Makes the ask ready to be sent again, after the node that it was sent to has handed it back. Returns its request,
     * or null if it has completed.
     */
    @Nullable
    RequestDelivery takeBack() {
        sentTo = null;
        correlationId = 0;
        RequestDelivery original = delivery;
        return isDone() || original == null ? null : toCopy(original);
    }

    /**
     * An entity's requests are held back until its handler returns. If the handler blocks on this ask, {@code action}
     * runs first to send the request.
     */
    public void setBeforeWaitAction(Runnable action) {
        beforeWaitAction = action;
    }

    /**
     * Returns why the owner could not execute the request yet, as a clause for an error message, or null if it was
     * never rejected.
     */
    @Nullable
    public String lastRejectionReason() {
        Rejection last = rejection;
        return last == null ? null : last.text();
    }

    public Duration elapsed() {
        return Duration.ofNanos(asks.elapsedNanos() - startNanos);
    }

    /** Returns the remote node that the request was sent to, or null if it has not left this node. */
    @Nullable
    public NodeId sentTo() {
        return sentTo;
    }

    @Override
    public long correlationId() {
        if (correlationId == 0) {
            correlationId = asks.registerRemoteAsk(this);
            if (isDone()) {
                asks.unregisterRemoteAsk(correlationId); // The ask may have completed before it was registered.
            }
        }
        return correlationId;
    }

    /** Links this ask into {@link RecentAsks}. Must be called before another thread can see this ask. */
    void linkTo(@Nullable PendingAsk<?> previousAsk) {
        previous = previousAsk;
    }

    /**
     * Returns the next older ask and clears the link, so that a long-running ask does not keep all older ones in
     * memory.
     */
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
    public long timeoutMillis() {
        return timeout.toMillis() + laterAttemptsMillis;
    }

    @Override
    public long callerRemainingMillis() {
        return Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos() - asks.elapsedNanos()) + laterAttemptsMillis);
    }

    /** Reads no clock for an ask that is still pending, because the sweep completes an expired one. */
    @Override
    public boolean hasExpired() {
        return isDone() && callerRemainingMillis() == 0;
    }

    void markWaiting() {
        WAIT.compareAndSet(this, null, Sequel.UNDECIDED);
    }

    boolean tryEndWaiting() {
        return WAIT.compareAndSet(this, Sequel.UNDECIDED, null) || waitSequel == null;
    }

    /** Returns the outcome to report in a timeout. It is known only if the request was still waiting on this node. */
    public RequestOutcome outcomeAfterExpiry() {
        return waitSequel == Sequel.EXPIRED && !wasParked ? RequestOutcome.NOT_APPLIED : RequestOutcome.UNKNOWN;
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
        if (target.protocol().hasImmutableReply(repliedClass)
                && (value == null
                        ? !target.protocol().hasOptionalReply(repliedClass)
                        : SizeEstimator.isCertainlySmall(value))) {
            succeed(value);
        } else {
            ProtocolRegistry protocols = asks.protocols();
            replyEncoded(
                    EncodedReply.encode(protocols, target.protocol(), repliedClass, value, protocols::messageLimit));
        }
    }

    boolean isPositionReserved() {
        return isPositionReserved;
    }

    @Override
    public void fail(ReplyStatus status, String text) {
        onAttemptFailed(status, FailureCodec.decode(status, text));
    }

    private void onAttemptFailed(ReplyStatus status, RequestFailure failure) {
        Rejection last = rejection;
        RequestDelivery sent = delivery;
        // A refused keyed ask is repeated by its RetryingAsk, which keeps it in order.
        boolean isRefusedKey =
                sent != null && sent.key() instanceof IdempotencyKey && failure.outcome() == RequestOutcome.NOT_APPLIED;
        // After an earlier rejection, NOT_OWNER means that the shard is moving, possibly to an upgraded node.
        if (!isRefusedKey && (status == ReplyStatus.NOT_YET || (status == ReplyStatus.NOT_OWNER && last != null))) {
            if (failure.outcome() != RequestOutcome.NOT_APPLIED) {
                wasParked = true;
            }
            String text = last == null || status == ReplyStatus.NOT_YET ? failure.message() : last.text();
            retryLater(new Rejection(text, last == null ? 1 : last.count() + 1));
        } else if (failure.notice() != null) {
            fail(new InboxNotice.Received(failure.notice(), failure.toException()));
        } else {
            fail(wasParked ? RequestFailure.afterParkedAttempt(failure.toException()) : failure.toException());
        }
    }

    /** Schedules a resend after a backoff, or fails the ask if too little time remains. */
    private void retryLater(Rejection newRejection) {
        rejection = newRejection;
        release();
        sentTo = null;
        correlationId = 0; // A late reply must not be mistaken for the reply to the retry.
        long delayNanos = AskBackoff.delayNanos(
                newRejection.count(),
                deadlineNanos() - asks.elapsedNanos(),
                platform().random().nextDouble());
        if (delayNanos == AskBackoff.NO_RETRY) {
            fail(retriesExhaustedException(newRejection));
        } else if (!isDone()) {
            asks.scheduleResend(this, delayNanos);
        }
    }

    void resend() {
        RequestDelivery toResend = delivery;
        Rejection last = rejection;
        if (toResend != null && last != null && !isDone() && last.decide(Sequel.RESENT)) {
            target.resend(toCopy(toResend));
        }
    }

    /** Keeps a copy from starting a process again if that has finished and been erased since the last attempt. */
    private RequestDelivery toCopy(RequestDelivery original) {
        return wasParked && original.key() == null && target.protocol().startsProcess(original.request())
                ? original.withKey(IdempotencyKey.forRejoin(platform().random().nextLong()))
                : original;
    }

    private EntityException retriesExhaustedException(Rejection last) {
        String attempts = "The request was sent " + last.count() + " times in "
                + elapsed().toMillis() + " ms";
        return wasParked
                ? EntityException.of(
                        FailureReason.UNAVAILABLE,
                        RequestOutcome.UNKNOWN,
                        last.text() + "; the handler has run, so the outcome is unknown. " + attempts)
                : new NotOwner(last.text() + "; nothing was stored. " + attempts + "; retry later");
    }

    /** Fails the ask because no reply arrived. Returns false if it had already completed. */
    public boolean expire() {
        if (isDone()) {
            release();
            return false;
        }
        WAIT.compareAndSet(this, Sequel.UNDECIDED, Sequel.EXPIRED);
        Rejection last = rejection;
        if (last != null && last.isTimeoutCause()) {
            return fail(RequestFailure.withCause(target.timeoutException(this), last.text()));
        }
        return fail(
                last != null && last.decide(Sequel.EXPIRED)
                        ? retriesExhaustedException(last)
                        : target.timeoutException(this));
    }

    /** Completes the ask with an encoded reply, which may come from this node or another. */
    @Override
    public void replyEncoded(EncodedReply answer) {
        if (answer.status() == ReplyStatus.NOT_YET && FailureCodec.isTimeoutCause(answer)) {
            wasParked = true;
            rejection = new Rejection(answer.text(), 0);
            return;
        } else if (answer.status() != ReplyStatus.SUCCESS) {
            isPositionReserved = FailureCodec.isPositionReserved(answer);
            onAttemptFailed(answer.status(), FailureCodec.decode(answer));
            return;
        }

        recordReplySize(answer.value().size());
        int bytes = answer.value().size();
        if (bytes < LargeReplies.MIN_BYTES || isPoll()) {
            decodeAndSucceed(answer.value(), false);
        } else {
            asks.largeReplies().decodeInTurn(bytes, () -> decodeAndSucceed(answer.value(), true));
        }
    }

    private @Nullable Object decode(Cbor reply, boolean holdsTurn) {
        try {
            if (isPoll() || isDone()) {
                return reply;
            }
            Decoded decoded = target.protocol().decodeReply(requestClass, reply);
            if (isForOutbox()) {
                return decoded;
            }
            return isForOutsideCaller || decoded.ignored().isEmpty()
                    ? decoded.valueUnlessChanged()
                    : asks.protocols()
                            .rollout(target.protocol().name())
                            .unreadValues()
                            .requireWholeReply(target.protocol(), entityId, requestClass, decoded);
        } finally {
            if (holdsTurn) { // The caller's callbacks may block, so they must not run in the turn.
                asks.largeReplies().onDecoded(reply.size());
            }
        }
    }

    /** An outbox can request a reply again, so it gets the decoder's report and decides for itself. */
    private boolean isForOutbox() {
        RequestDelivery sent = delivery;
        return sent != null && sent.key() instanceof OutboxMessageKey;
    }

    private void decodeAndSucceed(Cbor reply, boolean holdsTurn) {
        Object value;
        try {
            value = decode(reply, holdsTurn);
        } catch (NotOwner partial) {
            fail(partial);
            return;
        } catch (UnserializableMessage malformed) {
            EntityException undecodable = EntityException.of(
                    FailureReason.UNSERIALIZABLE,
                    RequestOutcome.APPLIED,
                    target.protocol().name() + " [" + entityId + "] executed " + WireNames.displayName(requestClass)
                            + ", but this node cannot decode the reply: " + malformed.getMessage());
            fail(undecodable.initCause(malformed));
            return;
        }
        succeed(value);
        asks.onEncodedReply(reply.size());
    }

    private boolean fail(Throwable failure) {
        RequestDelivery sent = delivery;
        if (sent != null
                && sent.key() == null
                && (failure instanceof AskTimeout || failure instanceof WriteFailed || failure instanceof NotOwner)
                && ((EntityException) failure).outcome() != RequestOutcome.NOT_APPLIED) {
            failure.addSuppressed(new UnkeyedAsk());
        }
        boolean isFirst = completeExceptionally(failure);
        release();
        return isFirst;
    }

    // the value has the request's declared reply type R, and is null only for Void
    @SuppressWarnings({"unchecked", "NullAway"})
    private void succeed(@Nullable Object value) {
        complete((R) value);
        release();
    }

    /**
     * Unregisters the correlation id and, if the ask has completed, drops its references. Also called for asks that the
     * caller completed or canceled.
     */
    void release() {
        if (isDone()) {
            delivery = null;
            beforeWaitAction = null;
            releaseCharge();
        }
        if (correlationId != 0) {
            asks.unregisterRemoteAsk(correlationId);
        }
    }
}
