package dev.muster.sharding.testkit;

import dev.muster.membership.NodeId;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.codec.CodecRoundTrip;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.ReplyStatus;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.RequestDelivery;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The reply target of an ask in an {@link EntityKit}. It passes each reply through the real encoding and then to a
 * callback.
 *
 * @param requestType the class of the request, which determines how the reply is decoded
 * @param onComplete receives the reply as its first argument, or the failure as its second
 * @param resend delivers the request to the entity again, if the entity stopped before it replied
 */
record KitReplyTo(
        TypeProtocol protocol,
        Class<?> requestType,
        BiConsumer<@Nullable Object, @Nullable EntityException> onComplete,
        Consumer<RequestDelivery> resend)
        implements ReplyTo {
    @Override
    public void reply(Class<?> repliedType, @Nullable Object value) {
        onComplete.accept(CodecRoundTrip.roundTripReply(protocol, repliedType, value), null);
    }

    @Override
    public void replyEncoded(EncodedReply storedReply) {
        if (storedReply.status() == ReplyStatus.SUCCESS) {
            onComplete.accept(protocol.decodeReply(requestType, storedReply.value()), null);
        } else {
            fail(storedReply.status(), storedReply.text());
        }
    }

    @Override
    public void fail(ReplyStatus status, String text) {
        onComplete.accept(null, status.toException(text));
    }

    @Override
    public void requestRetry(RequestDelivery delivery, String text) {
        resend.accept(delivery);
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
    public void markSentTo(NodeId node) {}

    @Override
    public boolean isFinished() {
        return false;
    }

    @Override
    public boolean isOneWay() {
        return false;
    }
}
