package dev.muster.entities.foundation.request;

import dev.muster.membership.NodeId;
import org.jspecify.annotations.Nullable;

/** The recipient of the reply to a request. Only the first reply counts. Thread safe. */
public interface ReplyTo {
    /** Discards all replies. Used for messages that an entity sends to itself. */
    ReplyTo IGNORE = Ignore.INSTANCE;

    /**
     * Returns the id that matches a reply from another node to this ask, or 0 if no reply is expected.
     *
     * @throws AssertionError if the ask came from another node, because such requests are never forwarded
     */
    long correlationId();

    /** Records that the request has been sent to another node. */
    void markSentTo(NodeId node);

    /** Returns how much longer the caller will wait for the reply, or a negative value if that is unknown. */
    long remainingMillis();

    /**
     * Returns whether this is an ask that is no longer waiting, because it was answered, timed out or was canceled.
     * Always false for a tell.
     */
    boolean isFinished();

    /** Replies with a value. If the value has to be encoded and encoding fails, replies with a failure instead. */
    void reply(Class<?> requestClass, @Nullable Object value);

    /** Replies with an already encoded outcome, such as a stored reply. */
    void replyEncoded(EncodedReply answer);

    /** Replies with a failure. */
    void fail(ReplyStatus status, String reason);

    /**
     * Reports that the request cannot be completed yet. The sending node retries an ask for a limited time.
     * The request counts as not applied; for one whose handler has run, see {@link FailureCodec#returned}.
     */
    void requestRetry(RequestDelivery request, String reason);

    /** Returns whether the request is a tell, for which no caller awaits a reply. */
    boolean isOneWay();

    /** Discards every reply and never retries. */
    enum Ignore implements OneWayReplyTo {
        INSTANCE
    }
}
