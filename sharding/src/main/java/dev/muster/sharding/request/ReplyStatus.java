package dev.muster.sharding.request;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WriteFailed;
import dev.muster.sharding.codec.ReleaseMismatchException;

/** How a request ended. The codes are on the wire: never change one. */
public enum ReplyStatus {
    SUCCESS(0),
    REJECTED(1),
    ENTITY_FAILED(2),
    WRITE_FAILED(3),
    UNSERIALIZABLE(4),
    OVERLOADED(5),
    NOT_OWNER(6),
    /** Nothing was done, as the owner is of a release that cannot do it, or as not all members are of one that can. See {@link ReleaseMismatchException}. */
    NOT_YET(7),
    /**
     * It is not known any more whether a request with that key has run. Only for requests with a key. To a message with a {@link OutboxMessageKey} the text is
     * the token by which whoever sends it confirms that it is still to be handled, or {@value #HANDLED}.
     */
    FORGOTTEN(8);

    /** What is said of a message that was handled, and whose answer nobody waits for. */
    public static final String HANDLED = "handled";

    /** Ends the text of a failure that must not be retried automatically, because the retry would arrive out of order. */
    public static final String OVERTAKEN_SUFFIX = "; nothing was done, and later requests have gone ahead";

    private final int code;

    ReplyStatus(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    /** What whoever asked gets to see. */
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
