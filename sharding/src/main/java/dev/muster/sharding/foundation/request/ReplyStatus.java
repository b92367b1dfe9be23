package dev.muster.sharding.foundation.request;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WriteFailed;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;

/** The outcome of a request. The codes are sent on the wire and must never change. */
public enum ReplyStatus {
    SUCCESS(0),
    REJECTED(1),
    ENTITY_FAILED(2),
    WRITE_FAILED(3),
    UNSERIALIZABLE(4),
    OVERLOADED(5),
    NOT_OWNER(6),
    /**
     * The request had no effect and should be retried, for example because the owner or another member runs a release
     * that does not support it. See {@link ReleaseMismatchException}.
     */
    NOT_YET(7),
    /**
     * The entity can no longer determine whether the request with this key was executed. For a message with a
     * {@link OutboxMessageKey}, the reply's text is either {@value #HANDLED} or the token with which the sender
     * confirms that the message is still pending.
     */
    FORGOTTEN(8);

    /** The text of a {@link #FORGOTTEN} reply to a message that was already handled and whose reply is not needed. */
    public static final String HANDLED = "handled";

    /**
     * Ends the text of a failure that must not be retried automatically, because the retry would arrive out of order.
     */
    public static final String OVERTAKEN_SUFFIX = "; nothing was done, and later requests have gone ahead";

    private final int code;

    ReplyStatus(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    /** Creates the exception that the caller receives for this failure status. */
    public EntityException toException(String text) {
        return switch (this) {
            case SUCCESS -> throw new AssertionError("SUCCESS cannot be converted to an exception: " + text);
            case REJECTED -> new RequestRejected(text);
            case ENTITY_FAILED -> new EntityFailed(text);
            case WRITE_FAILED -> new WriteFailed(text);
            case UNSERIALIZABLE -> new UnserializableMessage(text);
            case OVERLOADED -> new Overloaded(text);
            case NOT_OWNER, NOT_YET -> new NotOwner(text);
            case FORGOTTEN -> new RequestForgotten(text);
        };
    }
}
