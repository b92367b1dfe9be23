package dev.muster.entities.foundation.request;

import dev.muster.sharding.EntityException;
import org.jspecify.annotations.Nullable;

/** A receiver's answer to an outbox message that is addressed to the sender's outbox, and never to user code. */
public sealed interface InboxNotice {
    /** The message was already handled, and its reply is not needed. Also confirms a {@link SettlementQueryKey}. */
    record AlreadyHandled() implements InboxNotice {}

    /** The inbox has evicted this sender. The sender returns the token to confirm that the message is still pending. */
    record Challenge(long token) implements InboxNotice {}

    /**
     * The receiver's check has refused the message, and nothing is stored. A sender that handles rejections returns the
     * token, which makes the refusal a stored rejection. Any other sender retries, so that the message is not lost.
     */
    record Refused(long token) implements InboxNotice {}

    /** Returns the notice with which an attempt has ended, or null if it has ended in another way. */
    static @Nullable InboxNotice of(@Nullable Throwable failure) {
        return failure instanceof Received received ? received.notice : null;
    }

    /** Ends the attempt that has received a notice. The cause describes the attempt for the log. */
    final class Received extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient InboxNotice notice;

        Received(InboxNotice notice, EntityException cause) {
            super(cause.getMessage(), cause, false, false);
            this.notice = notice;
        }
    }
}
