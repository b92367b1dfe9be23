package dev.muster.sharding;

import dev.muster.sharding.codec.CodecRoundTrip;
import dev.muster.sharding.testkit.KitMessage;
import org.jspecify.annotations.Nullable;

/**
 * A request that an entity in an {@link EntityKit} sent to another one, which is not there: the test answers in its place. An ask
 * that is not answered fails with {@link AskTimeout} when virtual time has come to its timeout.
 */
public final class Sent {
    /** What became of a request. */
    public enum Kind {
        /** Sent and forgotten. */
        TELL,
        /** Sent for a reply. */
        ASK
    }

    private final KitMessage message;

    Sent(KitMessage message) {
        this.message = message;
    }

    /** The class of the entity it was sent to. */
    public Class<?> type() {
        return message.type();
    }

    /** The id of the entity it was sent to. */
    public String id() {
        return message.id();
    }

    /** The request, as it would arrive. */
    public Object request() {
        return message.request();
    }

    /** Whether a reply is expected. */
    public Kind kind() {
        return message.kind();
    }

    /**
     * Answers with a value, null for a request that is only acknowledged. What the entity piped is handled with the next call of the kit.
     *
     * @throws IllegalStateException when it was told, answered, or is too late
     * @throws UnserializableMessage when the value is not what the request declares, or cannot be encoded
     */
    public void reply(@Nullable Object value) {
        requireAwaitingReply();
        message.replyFuture().complete(CodecRoundTrip.roundTripReply(request().getClass(), value));
    }

    /**
     * Fails the request, as the other entity or the cluster would.
     *
     * @throws IllegalStateException when it was told, answered, or is too late
     */
    public void fail(EntityException failure) {
        requireAwaitingReply();
        message.replyFuture().completeExceptionally(failure);
    }

    @Override
    public String toString() {
        return kind() + " " + type().getSimpleName() + " [" + id() + "] " + request();
    }

    private void requireAwaitingReply() {
        if (kind() == Kind.TELL || message.replyFuture().isDone()) {
            throw new IllegalStateException(this + " cannot be answered: it was "
                    + (kind() == Kind.TELL ? "sent with tell" : "answered already, or it has timed out"));
        }
    }
}
