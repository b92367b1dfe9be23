package dev.muster.entities.outbox;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.outbox.MessageRelay.SendOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Stores that messages erase their receivers, and then resends them. One write covers all challenges that have arrived,
 * because a durable entity stores its whole outbox each time.
 */
final class ConfirmationTurn extends Turn {
    private final MessageRelay relay;
    private final Outbox outbox;
    private final List<SendOutcome> challenges;

    ConfirmationTurn(EntityInstance instance, MessageRelay relay, Outbox outbox, List<SendOutcome> challenges) {
        super(instance, null);
        this.relay = relay;
        this.outbox = outbox;
        this.challenges = challenges;
    }

    void handle() {
        List<DeliveryEntry> entries = new ArrayList<>();
        forEachInFlight((message, challenge) -> entries.add(new DeliveryEntry.MessageErases(message.number())));
        if (!entries.isEmpty()) {
            relay.tracker().beginEntries(entries);
            perform(instance().behavior().storeDeliveryState());
        }
    }

    @Override
    protected boolean isStoredWork() {
        return true;
    }

    @Override
    protected void onCommitted(boolean isErasure) {
        forEachInFlight((message, challenge) -> outbox.onChallenge(message, 0));
    }

    @Override
    protected void onFailed(Throwable cause) {
        forEachInFlight((message, challenge) -> relay.onDeliveryFailed(outbox, message, challenge, cause));
    }

    @Override
    protected void retryLater(RuntimeException reason) {
        challenges.forEach(challenge -> instance().mailbox().tellAfter(retryDelayFor(reason), challenge));
    }

    private void forEachInFlight(BiConsumer<OutgoingMessage, SendOutcome> action) {
        for (SendOutcome challenge : challenges) {
            OutgoingMessage message = outbox.findInFlight(challenge.number());
            if (message != null) {
                action.accept(message, challenge);
            }
        }
    }
}
