package dev.muster.sharding.entity;

import dev.muster.sharding.delivery.SendKey;
import dev.muster.sharding.ledger.LedgerEntry.Incoming;
import dev.muster.sharding.ledger.LedgerEntry.Outgoing;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Takes messages that entities have stored to their receivers. */
public interface Courier {
    /** Sends a message once. The stage has the reply, or fails as an ask does. */
    CompletionStage<@Nullable Object> send(Outgoing message, SendKey key);

    /** Asks whoever has sent a message whether it will never send it again. False also when there is no answer. */
    CompletionStage<Boolean> isSettled(Incoming message);

    /**
     * The message as its sender had it.
     *
     * @throws RuntimeException when this node cannot read it
     */
    Object read(Outgoing message);
}
