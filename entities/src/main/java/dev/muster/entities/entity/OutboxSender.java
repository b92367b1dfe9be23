package dev.muster.entities.entity;

import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.schema.UnreadComponent;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Delivers outbox messages to their receivers, and encodes and decodes those messages and their replies. */
public interface OutboxSender {
    /** Makes one delivery attempt. The stage completes with the reply, or fails as an ask does. */
    CompletionStage<@Nullable Object> send(OutgoingMessage message, OutboxMessageKey key);

    /**
     * Asks the sender of a message whether it is settled, that is, will never be sent again. The result is false if the
     * sender does not reply.
     */
    CompletionStage<Boolean> queryIsSettled(HandledMessage message);

    /** Returns whether any member hosts an entity type. */
    boolean isHosted(String typeName);

    /** Returns whether a message is only acknowledged. Returns false if its type is unknown. */
    default boolean hasVoidReply(OutgoingMessage message) {
        return false;
    }

    /** Encodes the reply to a message. */
    Cbor encodeReply(OutgoingMessage message, @Nullable Object reply);

    /** Reverses {@link #encodeReply}. */
    @Nullable
    Object decodeReply(OutgoingMessage message, Cbor reply);

    /**
     * Returns a component in a reply that only a newer release reads. A reply that had to be decoded arrives as a
     * {@link Decoded}, both from {@link #send} and from {@link #decodeReply}.
     */
    default Optional<UnreadComponent> findNewerInReply(OutgoingMessage message, Decoded reply) {
        return Optional.empty();
    }

    /**
     * Decodes an outbox message into the request object that was sent.
     *
     * @throws RuntimeException if this node cannot decode it
     */
    Object decodeMessage(OutgoingMessage message);
}
