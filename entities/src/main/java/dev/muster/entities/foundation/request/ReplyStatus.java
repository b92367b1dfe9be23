package dev.muster.entities.foundation.request;

import dev.muster.entityapi.codec.ReleaseMismatchException;

/** The status of a reply. The codes are sent on the wire and must never change. See {@link FailureCodec}. */
public enum ReplyStatus {
    SUCCESS(0),
    REJECTED(1),
    ENTITY_FAILED(2),
    WRITE_FAILED(3),
    UNSERIALIZABLE(4),
    OVERLOADED(5),
    NOT_OWNER(6),
    /**
     * The request should be retried, for example because the owner or another member runs a release
     * that does not support it. See {@link ReleaseMismatchException}.
     */
    NOT_YET(7),
    /**
     * The entity can no longer determine whether the request with this key was executed. For a message with an
     * {@link OutboxMessageKey}, the reply is an {@link InboxNotice}.
     */
    FORGOTTEN(8);

    private final int code;

    ReplyStatus(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }
}
