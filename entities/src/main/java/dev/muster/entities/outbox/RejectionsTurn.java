package dev.muster.entities.outbox;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.OutboxObserver;
import dev.muster.entities.behavior.OutboxObserver.Rejection;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.outbox.MessageRelay.SendOutcome;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;

/** Stores several rejections of an {@link OutboxObserver}'s messages in one write, because each has the whole outbox. */
final class RejectionsTurn extends Turn {
    private final MessageRelay relay;
    private final Outbox outbox;
    private final Collection<SendOutcome> outcomes;

    RejectionsTurn(EntityInstance instance, MessageRelay relay, Outbox outbox, Collection<SendOutcome> outcomes) {
        super(instance, outcomes);
        this.relay = relay;
        this.outbox = outbox;
        this.outcomes = outcomes;
    }

    /** Requires a node lease. */
    void handle() {
        List<Rejection> rejections = new ArrayList<>();
        for (SendOutcome outcome : outcomes) {
            OutgoingMessage message = outbox.findInFlight(outcome.number());
            if (message != null) {
                Throwable rejected = Objects.requireNonNull(outcome.failure());
                rejections.add(new Rejection(message, String.valueOf(rejected.getMessage())));
            }
        }
        if (!rejections.isEmpty()) {
            OutgoingMessage first = rejections.get(0).message();
            List<BehaviorOutput> outputs = runHandler(
                    ReplyTurn.Answer.class,
                    first.trace(),
                    first.context(),
                    () -> instance().behavior().receiveObservedRejections(rejections));
            relay.tracker()
                    .beginReplies(rejections.stream().map(Rejection::message).toList());
            perform(outputs);
        }
    }

    @Override
    protected boolean isStoredWork() {
        return true;
    }

    @Override
    protected void onFailed(Throwable cause) {
        for (SendOutcome outcome : outcomes) {
            OutgoingMessage message = outbox.findInFlight(outcome.number());
            if (message != null) {
                relay.onDeliveryFailed(outbox, message, outcome, cause);
            }
        }
    }
}
