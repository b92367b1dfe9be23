package dev.muster.sharding;

import dev.muster.entityapi.spi.SentMessage;
import org.jspecify.annotations.Nullable;

/**
 * A request that the entity in an {@link EntityKit} has sent to another entity. The kit does not run the receiver, so
 * the test responds on its behalf:
 *
 * <pre>{@code
 * Sent credit = kit.sent().get(0);
 * assertThat(credit.request()).isEqualTo(new Shop.Credit(500));
 * credit.fail(new RequestRejected("the shop is closed")); // or credit.reply(value)
 * }</pre>
 *
 * <p>The entity processes the response during the next call to {@link EntityKit#ask}, {@link EntityKit#advance} or
 * {@link EntityKit#sent}. An ask without a response fails with {@link AskTimeout} when virtual time reaches its
 * timeout. An outbox message has no timeout.
 */
public final class Sent {
    /** Whether the sender of a request expects a reply. */
    public enum Kind {
        /** A one-way request, to which the test cannot respond. */
        TELL,
        /** An ask or an outbox message, which expects a reply. */
        ASK
    }

    private final SentMessage message;

    Sent(SentMessage message) {
        this.message = message;
    }

    /** Returns the receiver's entity class. */
    public Class<?> type() {
        return message.type();
    }

    /** Returns the receiver's entity id. */
    public String id() {
        return message.id();
    }

    /** Returns the request as the receiver would get it, after encoding and decoding. */
    public Object request() {
        return message.request();
    }

    /** Returns the context that the receiver would get. */
    public RequestContext context() {
        return message.context();
    }

    /** Returns whether the sender expects a reply. */
    public Kind kind() {
        return message.kind();
    }

    /**
     * Replies on behalf of the receiver. The entity processes the reply during the next call to {@link EntityKit#ask},
     * {@link EntityKit#advance} or {@link EntityKit#sent}.
     *
     * @param value the reply, or null if the reply type is {@code Void}
     * @throws IllegalStateException if the request was a tell, already has a response, or has timed out
     * @throws UnserializableMessage if the value does not have the request's reply type, or cannot be encoded
     */
    public void reply(@Nullable Object value) {
        requireAwaitingReply();
        message.reply(value);
    }

    /**
     * Fails the request, as the receiver or the cluster would. An outbox message that fails with anything but
     * {@link RequestRejected} is resent after a backoff.
     *
     * @param failure for example a {@link RequestRejected}, to simulate a rejection by the receiver
     * @throws IllegalStateException if the request was a tell, already has a response, or has timed out
     */
    public void fail(EntityException failure) {
        requireAwaitingReply();
        message.fail(failure);
    }

    /** Returns the kind, the receiver and the request, for use in assertion messages. */
    @Override
    public String toString() {
        return kind() + " " + type().getSimpleName() + " [" + id() + "] " + request();
    }

    private void requireAwaitingReply() {
        if (kind() == Kind.TELL || message.isAnswered()) {
            throw new IllegalStateException(this + " cannot be answered: it was "
                    + (kind() == Kind.TELL ? "sent with tell" : "answered already, or it has timed out"));
        }
    }
}
