package dev.muster.sharding.core.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.core.delivery.Outbox;
import dev.muster.sharding.core.entity.MessageRelay.SendOutcome;
import dev.muster.sharding.foundation.observation.EntityStep.Result;
import dev.muster.sharding.foundation.request.InboxNotice;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Processes the outcome of sending an outbox message: runs the entity's reply or rejection handler, and updates the
 * outbox. There is one for each entity type; an entity's own state is in its {@link MessageRelay}.
 */
final class ReplyRunner {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);

    private final EntityTypeContext typeContext;

    /** Stands for a reply in metrics and spans. Its simple name is the documented value of the {@code request} tag. */
    interface Answer {}

    ReplyRunner(EntityTypeContext typeContext) {
        this.typeContext = typeContext;
    }

    /** Handles the reply to a message, or the failure to deliver it. Requires a node lease. */
    void onOutcome(EntityInstance instance, MessageRelay relay, SendOutcome outcome) {
        Outbox outbox = relay.tracker().outbox();
        OutgoingMessage message = outbox == null ? null : outbox.findInFlight(outcome.number());
        if (outbox == null || message == null) {
            return;
        }
        try {
            applyOutcome(instance, relay, outbox, message, outcome);
        } catch (EntityFailure failure) {
            throw failure;
            // The message cannot be decoded: another release stored it, or its constructor threw.
        } catch (Throwable unreadable) {
            instance.endObservation(Result.REFUSED, null);
            relay.onDeliveryFailed(outbox, message, outcome, unreadable);
        }
        if (!instance.mailbox().isWriting()) {
            relay.sendPending();
        }
    }

    private void applyOutcome(
            EntityInstance instance, MessageRelay relay, Outbox outbox, OutgoingMessage message, SendOutcome outcome) {
        Throwable failure = outcome.failure();
        InboxNotice notice = InboxNotice.of(failure);
        if (failure == null) {
            onReply(instance, relay, outbox, outcome, message);
        } else if (failure instanceof RequestRejected rejected) {
            onRejection(instance, relay, outbox, outcome, message, rejected);
        } else if (notice instanceof InboxNotice.Challenge challenge) {
            outbox.onChallenge(message, challenge.token());
        } else if (notice instanceof InboxNotice.AlreadyHandled) {
            outbox.onReply(message);
        } else if (notice != null) {
            relay.onDeliveryFailed(outbox, message, outcome, Objects.requireNonNull(failure.getCause()));
        } else {
            relay.onDeliveryFailed(outbox, message, outcome, failure);
        }
    }

    private void onReply(
            EntityInstance instance, MessageRelay relay, Outbox outbox, SendOutcome outcome, OutgoingMessage message) {
        if (!runHandler(
                instance,
                relay,
                outcome,
                message,
                request -> instance.behavior().receiveReply(message.tag(), request, outcome.reply()))) {
            outbox.onReply(message);
        }
    }

    private void onRejection(
            EntityInstance instance,
            MessageRelay relay,
            Outbox outbox,
            SendOutcome outcome,
            OutgoingMessage message,
            RequestRejected rejected) {
        String code = rejected.code().orElse(null);
        String reason = String.valueOf(rejected.getMessage());
        if (!runHandler(
                instance,
                relay,
                outcome,
                message,
                request -> instance.behavior()
                        .receiveRejection(message.tag(), request, code, reason, rejected.outcome()))) {
            LOG.warn(
                    "{} has rejected the message [{}] from {}: [{}]; {}",
                    message.to(),
                    message.message().name(),
                    relay.self(),
                    reason,
                    relay.isForwarder()
                            ? "the consumer skips it and continues"
                            : "register a handler with onRejected(...) to react to this");
            outbox.onReply(message);
        }
    }

    /**
     * Runs the reply or rejection handler, and returns false if there is none. The next message to the same receiver is
     * sent only after the handler's write has committed.
     */
    private boolean runHandler(
            EntityInstance instance,
            MessageRelay relay,
            SendOutcome outcome,
            OutgoingMessage message,
            Function<Object, @Nullable List<BehaviorOutput>> handler) {
        if (!instance.behavior().handlers().hasResponseHandlers()) {
            return false;
        }
        Object request = typeContext.outboxSender().decodeMessage(message);
        List<BehaviorOutput> outputs =
                instance.observeHandler(Answer.class, message.trace(), () -> handler.apply(request));
        if (outputs == null) {
            instance.endObservation(Result.SUCCESS, null);
            return false;
        }
        relay.tracker().beginReply(message);
        instance.performInternalInput(outcome, outputs);
        return true;
    }
}
