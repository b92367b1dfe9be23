package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.entity.MessageRelay.Reaction;
import dev.muster.sharding.observation.Step.Result;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Verdict;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Processes the outcome of sending a stored message: runs the entity's reply or rejection handler, and updates the
 * outbox. There is one for each entity type; an entity's own state is in its {@link MessageRelay}.
 */
final class ReplyRunner {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);
    /** The type of the entities that send for consumers. */
    private static final String FORWARDER = "muster-forwarder";

    private final Hosting hosting;

    ReplyRunner(Hosting hosting) {
        this.hosting = hosting;
    }

    /** Handles the reply to a message, or the failure to deliver it. Requires a node lease. */
    void onOutcome(EntityInstance instance, MessageRelay relay, Reaction reaction) {
        Outbox outbox = relay.keeper().outbox();
        Outgoing message = outbox == null ? null : outbox.underWay(reaction.number());
        if (outbox == null || message == null) {
            return;
        }
        try {
            applyOutcome(instance, relay, outbox, message, reaction);
        } catch (EntityFailure failure) {
            throw failure;
        } catch (Throwable unreadable) { // Another release has stored the message, or its constructor has thrown.
            instance.unwatch(Result.REFUSED, null);
            relay.failed(outbox, message, unreadable);
        }
        if (!instance.activation().isWriting()) {
            relay.send();
        }
    }

    private void applyOutcome(
            EntityInstance instance, MessageRelay relay, Outbox outbox, Outgoing message, Reaction reaction) {
        Throwable failure = reaction.failure();
        if (failure == null) {
            onReply(instance, relay, outbox, reaction, message);
        } else if (failure instanceof RequestRejected) {
            onRejection(instance, relay, outbox, reaction, message, String.valueOf(failure.getMessage()));
        } else if (failure instanceof RequestForgotten && !Verdict.HANDLED.equals(failure.getMessage())) {
            outbox.doubted(message, Long.parseLong(String.valueOf(failure.getMessage())));
        } else if (failure instanceof RequestForgotten) {
            outbox.answered(message);
        } else {
            relay.failed(outbox, message, failure);
        }
    }

    private void onReply(
            EntityInstance instance, MessageRelay relay, Outbox outbox, Reaction reaction, Outgoing message) {
        if (!runHandler(
                instance,
                relay,
                reaction,
                message,
                sent -> instance.behavior().receiveReply(message.tag(), sent, reaction.reply()))) {
            outbox.answered(message);
        }
    }

    private void onRejection(
            EntityInstance instance,
            MessageRelay relay,
            Outbox outbox,
            Reaction reaction,
            Outgoing message,
            String reason) {
        if (!runHandler(
                instance,
                relay,
                reaction,
                message,
                sent -> instance.behavior().receiveRejection(message.tag(), sent, reason))) {
            LOG.warn(
                    "{} has refused [{}] of {}: [{}]; {}",
                    message.to(),
                    message.message().name(),
                    relay.self(),
                    reason,
                    relay.self().type().equals(FORWARDER)
                            ? "the consumer goes on without it"
                            : "say by onRejected(...) what is to happen then");
            outbox.answered(message);
        }
    }

    /** The next message to the receiver goes only when it is stored what this one has led to. */
    private boolean runHandler(
            EntityInstance instance,
            MessageRelay relay,
            Reaction reaction,
            Outgoing message,
            Function<Object, @Nullable List<Output>> behavior) {
        if (!instance.behavior().handlers().react()) {
            return false;
        }
        Object sent = hosting.courier().read(message);
        List<Output> outputs = instance.decide(Answer.class, message.trace(), () -> behavior.apply(sent));
        if (outputs == null) {
            instance.unwatch(Result.SUCCESS, null);
            return false;
        }
        relay.keeper().takes(message);
        instance.react(reaction, outputs);
        return true;
    }
}
