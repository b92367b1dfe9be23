package dev.muster.sharding.foundation.request;

import dev.muster.membership.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * The reply target of a tell. It discards all replies and failures; an implementation handles only requests that must
 * be retried.
 */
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
}
