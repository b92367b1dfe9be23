package dev.muster.entities.foundation.request;

import dev.muster.membership.NodeId;
import org.jspecify.annotations.Nullable;

/** The reply target of a request for which no caller waits, such as a tell. It discards all replies and failures. */
public interface OneWayReplyTo extends ReplyTo {
    @Override
    default long correlationId() {
        return 0;
    }

    @Override
    default long remainingMillis() {
        return -1;
    }

    @Override
    default void markSentTo(NodeId node) {}

    @Override
    default boolean isOneWay() {
        return true;
    }

    @Override
    default boolean isFinished() {
        return false;
    }

    @Override
    default void reply(Class<?> request, @Nullable Object value) {}

    @Override
    default void replyEncoded(EncodedReply answer) {}

    @Override
    default void fail(ReplyStatus status, String text) {}

    /** A tell is never returned for a retry, because it waits at its entity. */
    @Override
    default void requestRetry(RequestDelivery request, String reason) {}
}
