package dev.muster.sharding.entity;

import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.request.SendKey;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Takes messages that entities have stored to their receivers. */
public interface Courier {
    /** Sends a message once. The stage has the reply, or fails as an ask does. */
    CompletionStage<@Nullable Object> send(Outgoing message, SendKey key);

    /** Asks the sender of a message whether it will never send it again. The result is false if there is no answer. */
    CompletionStage<Boolean> isSettled(Incoming message);

    /** Returns whether any member hosts an entity type. */
    boolean isHosted(String typeName);

    /** Encodes the reply to a message. */
    Cbor encodeReply(Outgoing message, @Nullable Object reply);

    /** Reverses {@link #encodeReply}. */
    @Nullable
    Object decodeReply(Outgoing message, Cbor reply);

    /**
     * The message as its sender had it.
     *
     * @throws RuntimeException when this node cannot read it
     */
    Object read(Outgoing message);
}
