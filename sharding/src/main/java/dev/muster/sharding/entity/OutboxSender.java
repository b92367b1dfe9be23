package dev.muster.sharding.entity;

import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.delivery.DeliveryEntry.HandledMessage;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.request.OutboxMessageKey;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Takes messages that entities have stored to their receivers. */
public interface OutboxSender {
    /** Sends a message once. The stage has the reply, or fails as an ask does. */
    CompletionStage<@Nullable Object> send(OutgoingMessage message, OutboxMessageKey key);

    /** Asks the sender of a message whether it will never send it again. The result is false if there is no answer. */
    CompletionStage<Boolean> queryIsSettled(HandledMessage message);

    /** Returns whether any member hosts an entity type. */
    boolean isHosted(String typeName);

    /** Encodes the reply to a message. */
    Cbor encodeReply(OutgoingMessage message, @Nullable Object reply);

    /** Reverses {@link #encodeReply}. */
    @Nullable
    Object decodeReply(OutgoingMessage message, Cbor reply);

    /**
     * The message as its sender had it.
     *
     * @throws RuntimeException when this node cannot read it
     */
    Object decodeMessage(OutgoingMessage message);
}
