package dev.muster.sharding.request;

import dev.muster.membership.NodeId;
import org.jspecify.annotations.Nullable;

/** Who waits for the answer to a request. Only the first answer counts. Thread safe. */
public interface ReplyTo {
    /** For what an entity tells itself. */
    ReplyTo IGNORE = Ignore.INSTANCE;

    /**
     * The number by which an answer from another node finds whoever asked; 0 when nobody wants one.
     *
     * @throws AssertionError when it was another node that asked: what came from there is not sent on
     */
    long correlationId();

    /** The request has been sent to another node. */
    void markSentTo(NodeId node);

    /** Returns how much longer the caller will wait for the reply, or a negative value if that is unknown. */
    long remainingMillis();

    /** Whether somebody has asked and does not wait any more. */
    boolean isFinished();

    /** Answers a request of that class with the value; with a failure when the value cannot be encoded and must be. */
    void reply(Class<?> requestClass, @Nullable Object value);

    /** Answers as a request was answered before. */
    void replyEncoded(EncodedReply answer);

    /** Answers with a failure. */
    void fail(ReplyStatus status, String reason);

    /** The request cannot be carried out yet, and nothing was done. Whoever sent it does so again for a while, also if it was told. */
    void requestRetry(RequestDelivery request, String reason);

    /** Whether nobody waits for an answer, as the request was told. */
    boolean isOneWay();

    /** Takes whatever comes back and drops it. */
    enum Ignore implements OneWayReplyTo {
        INSTANCE;

        @Override
        public void requestRetry(RequestDelivery request, String reason) {}
    }
}
