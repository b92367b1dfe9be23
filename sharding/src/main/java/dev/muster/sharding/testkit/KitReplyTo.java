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
 * Whoever waits for the answer to a request in an {@link EntityKit}.
 *
 * @param requestType the class of the request
 * @param onComplete takes the reply, or the failure if the second argument is there
 * @param resend puts the request to the entity once more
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
