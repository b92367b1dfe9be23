package dev.muster.entities.outbox;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.HandlerRegistry;
import dev.muster.entities.behavior.OutboxObserver;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.entity.EntityFailure;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.InboxNotice;
import dev.muster.entities.outbox.MessageRelay.SendOutcome;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.UnreadValues;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RequestRejected;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Handles the outcome of sending an outbox message: runs the entity's reply or rejection handler, if it has one. */
final class ReplyTurn extends Turn {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);

    private final MessageRelay relay;
    private final Outbox outbox;
    private final OutgoingMessage message;
    private final SendOutcome outcome;

    /** Stands for a reply in metrics and spans. Its simple name is the documented value of the {@code request} tag. */
    interface Answer {}

    ReplyTurn(
            EntityInstance instance, MessageRelay relay, Outbox outbox, OutgoingMessage message, SendOutcome outcome) {
        super(instance, outcome);
        this.relay = relay;
        this.outbox = outbox;
        this.message = message;
        this.outcome = outcome;
    }

    /** Requires a node lease. */
    void handle() {
        try {
            applyOutcome();
        } catch (EntityFailure failure) {
            throw failure;
        } catch (Throwable unreadable) { // Another release has stored the message, or its constructor has thrown.
            endObservation(Result.REFUSED, null);
            onFailed(unreadable);
        }
    }

    private void applyOutcome() {
        Throwable failure = outcome.failure();
        InboxNotice notice = InboxNotice.of(failure);
        EntityBehavior behavior = instance().behavior();
        if (failure == null) {
            if (!tryRunHandler(request -> receiveReply(instance(), message, request, outcome.reply()))) {
                outbox.onReply(message);
            }
        } else if (failure instanceof RequestRejected rejected) {
            String code = rejected.code().orElse(null);
            String reason = String.valueOf(rejected.getMessage());
            if (behavior.entity() instanceof OutboxObserver && FailureCodec.REPLY_LOST.equals(code)) {
                // The receiver has not decided, so only an operator may give up the source's record.
                onFailed(rejected);
            } else if (!tryRunHandler(
                    request -> behavior.receiveRejection(message.tag(), request, code, reason, rejected.outcome()))) {
                String advice = outbox.isOrphaned(message)
                        ? "its sender has been erased"
                        : relay.isForwarder()
                                ? "the consumer skips it and continues"
                                : behavior.entity() instanceof OutboxObserver
                                        ? "the source has no dead letters for it, and continues"
                                        : "register a handler with onRejected(...) to react to this";
                instance().mailbox().entities().counters().unhandledRejections.increment();
                // Each is logged, because nothing else remains of the stored message.
                LOG.warn(
                        "{} has rejected the message [{}] from {}: [{}]; {}",
                        message.describeReceiver(),
                        message.message().name(),
                        relay.self(),
                        reason,
                        advice);
                outbox.onReply(message);
            }

        } else if (notice instanceof InboxNotice.Challenge challenge) {
            outbox.onChallenge(message, challenge.token());
        } else if (notice instanceof InboxNotice.Refused refused && handlesRejection()) {
            outbox.onChallenge(message, refused.token());
        } else if (notice instanceof InboxNotice.AlreadyHandled) {
            outbox.onReply(message);
        } else {
            onFailed(notice == null ? failure : Objects.requireNonNull(failure.getCause()));
        }
    }

    /**
     * Runs the handler for a reply, and returns null if there is none.
     *
     * @throws ReleaseMismatchException if the handler would miss a value that a newer release has stored
     */
    static @Nullable List<BehaviorOutput> receiveReply(
            EntityInstance instance, OutgoingMessage message, Object request, @Nullable Object reply) {
        UnreadComponent newer = reply instanceof Decoded decoded
                ? instance.typeContext()
                        .outboxSender()
                        .findNewerInReply(message, decoded)
                        .orElse(null)
                : null;
        if (newer != null && instance.behavior().handlers().hasReplyHandler(message.tag(), request)) {
            instance.typeContext()
                    .rollout()
                    .unreadValues()
                    .reportStopped(instance.behavior().id());
            throw new ReleaseMismatchException(
                    "in the reply, " + UnreadValues.refusalOf(newer).getMessage());
        }
        return instance.behavior().receiveReply(message.tag(), request, valueOf(reply));
    }

    private boolean handlesRejection() {
        HandlerRegistry handlers = instance().behavior().handlers();
        return handlers.hasResponseHandlers()
                && handlers.hasRejectionHandler(
                        message.tag(), instance().typeContext().outboxSender().decodeMessage(message));
    }

    private static @Nullable Object valueOf(@Nullable Object reply) {
        return reply instanceof Decoded decoded ? decoded.valueUnlessChanged() : reply;
    }

    /**
     * Runs the reply or rejection handler, and returns false if there is none. The next message to the same receiver is
     * sent only after the handler's write has committed.
     */
    private boolean tryRunHandler(Function<Object, @Nullable List<BehaviorOutput>> handler) {
        if (outbox.isOrphaned(message) || !instance().behavior().handlers().hasResponseHandlers()) {
            return false;
        }
        Object request = instance().typeContext().outboxSender().decodeMessage(message);
        List<BehaviorOutput> outputs =
                runHandler(Answer.class, message.trace(), message.context(), () -> handler.apply(request));
        if (outputs == null) {
            endObservation(Result.SUCCESS, null);
            return false;
        }
        relay.tracker().beginReply(message);
        perform(outputs);
        return true;
    }

    @Override
    protected boolean isStoredWork() {
        return true;
    }

    @Override
    protected void onFailed(Throwable cause) {
        if (outbox.findInFlight(message.number()) != null) { // A reply function can fail after the commit.
            relay.onDeliveryFailed(outbox, message, outcome, cause);
        }
    }
}
