package dev.muster.sharding.testkit;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestFailure;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.CodecRoundTrip;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.NodeId;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An ask from the test to the entity. Unlike an ask on a node, it is resent without a backoff if the entity stops
 * before it replies, because the test's clock may stand still. Not thread safe.
 */
final class TestAsk implements ExpiringAsk {
    private final KitHost<?> host;
    private final TypeProtocol protocol;
    private final RequestDelivery delivery;
    private final BiConsumer<@Nullable Object, @Nullable EntityException> onComplete;
    private final Duration timeout;
    private final long deadlineNanos;
    private @Nullable EntityException failure;
    private boolean isFinished;
    private boolean isResendQueued;
    private boolean wasParked;
    private String timeoutCause = "the entity deferred its reply";

    TestAsk(
            KitHost<?> host,
            TypeProtocol protocol,
            String entityId,
            Object request,
            @Nullable IdempotencyKey key,
            Duration timeout,
            BiConsumer<@Nullable Object, @Nullable EntityException> onComplete) {
        this.host = host;
        this.protocol = protocol;
        this.onComplete = onComplete;
        this.timeout = timeout;
        this.deadlineNanos = host.nanoTime() + timeout.toNanos();
        this.delivery = new RequestDelivery(protocol.name(), entityId, request, this, key)
                .withContext(RequestContext.current());
    }

    RequestDelivery delivery() {
        return delivery;
    }

    /** Throws the failure of the ask, unless it is an answer of the entity that belongs in the outcome. */
    void throwIfNotHandled() {
        if (failure != null && !(failure instanceof RequestRejected || failure instanceof RequestForgotten)) {
            throw failure;
        }
    }

    /** Ends the ask without an outcome, because the test's call has thrown. */
    void abandon() {
        isFinished = true;
    }

    void resend() {
        if (!isResendQueued) {
            isResendQueued = true;
            host.enqueue(() -> {
                isResendQueued = false;
                if (!isFinished) {
                    host.deliver(delivery);
                }
            });
        }
    }

    void failWithTimeout() {
        String request = WireNames.displayName(delivery.request().getClass());
        complete(null, KitMessage.createAskTimeout(delivery.label(), request, timeout, timeoutCause));
    }

    private void complete(@Nullable Object reply, @Nullable EntityException error) {
        if (!isFinished) {
            isFinished = true;
            failure = error;
            onComplete.accept(reply, error);
        }
    }

    private void completeWithDecoded(Supplier<@Nullable Object> reply) {
        try {
            complete(reply.get(), null);
        } catch (UnserializableMessage unserializable) {
            host.recordFailure(unserializable);
            complete(null, unserializable);
        }
    }

    @Override
    public void reply(Class<?> requestClass, @Nullable Object value) {
        completeWithDecoded(() -> CodecRoundTrip.roundTripReply(protocol, requestClass, value));
    }

    @Override
    public void replyEncoded(EncodedReply answer) {
        if (answer.status() == ReplyStatus.SUCCESS) {
            completeWithDecoded(() -> protocol.decodeReply(delivery.request().getClass(), answer.value())
                    .valueEvenIfPartial());
        } else if (FailureCodec.isTimeoutCause(answer)) {
            timeoutCause = answer.text();
        } else if (answer.status() == ReplyStatus.NOT_YET) {
            wasParked |= FailureCodec.decode(answer).outcome() == RequestOutcome.UNKNOWN;
            resend();
        } else {
            fail(FailureCodec.decode(answer));
        }
    }

    @Override
    public void fail(ReplyStatus status, String reason) {
        fail(FailureCodec.decode(status, reason));
    }

    private void fail(RequestFailure last) {
        complete(null, wasParked ? RequestFailure.afterParkedAttempt(last.toException()) : last.toException());
    }

    @Override
    public void requestRetry(RequestDelivery request, String reason) {
        resend();
    }

    @Override
    public long correlationId() {
        return 0;
    }

    @Override
    public long remainingMillis() {
        return -1;
    }

    @Override
    public long timeoutMillis() {
        return timeout.toMillis();
    }

    @Override
    public long callerRemainingMillis() {
        return Math.max(0, Duration.ofNanos(deadlineNanos - host.nanoTime()).toMillis());
    }

    @Override
    public boolean hasExpired() {
        return isFinished && callerRemainingMillis() == 0;
    }

    @Override
    public void markSentTo(NodeId node) {}

    @Override
    public boolean isFinished() {
        return isFinished;
    }

    @Override
    public boolean isOneWay() {
        return false;
    }
}
