package dev.muster.entities.outbox;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.OutboxObserver.Rejection;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.LegacyReply;
import dev.muster.entities.entity.EntityFailure;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.OverdueItem;
import dev.muster.entities.entity.StoredWork;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.outbox.RepairCommand.Action;
import dev.muster.entityapi.protocol.ProcessType;
import dev.muster.sharding.RequestOutcome;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Carries out a {@link RepairCommand}.
 *
 * <p>A discard stores the same entries as a rejected message or a fired reminder. It
 * cannot recall a copy of the message that is in flight. The order of messages is still preserved, because the
 * receiver's inbox ignores that copy once it has handled a later message from the same sender.
 */
final class RepairTurn extends Turn {
    private static final String FORCE_HINT = "; pass --force to discard the message without running onRejected";
    private static final String MAY_BE_HANDLED =
            "; the receiver may already have handled it, or may still handle a copy that is in flight";

    private final EntityInstance instance;
    private final EntityTypeContext typeContext;
    private final MessageRelay relay;
    private final RepairCommand command;

    RepairTurn(EntityInstance instance, RepairCommand command) {
        super(instance, command);
        this.instance = instance;
        this.typeContext = instance.typeContext();
        this.relay = (MessageRelay) instance.featureFor(StoredWork.DUE);
        this.command = command;
    }

    void handle() {
        if (!instance.mailbox().hasLease()) {
            onLeaseLost();
            return;
        }
        OutgoingMessage message = FailedAttempts.findMessage(command.item(), relay.tracker());
        Reminder reminder = FailedAttempts.findReminder(command.item(), relay.tracker());
        if (message != null && command.action() == Action.RETRY) {
            boolean wasBackingOff =
                    Objects.requireNonNull(relay.tracker().outbox()).endBackoff(message);
            relay.sendPending();
            command.onRetried(wasBackingOff ? "its backoff has ended" : "an attempt is already under way");
        } else if (message != null) {
            discardMessage(message);
        } else if (reminder != null && command.action() == Action.RETRY) {
            Objects.requireNonNull(relay.tracker().reminders()).postponeUntil(reminder, 0);
            instance.mailbox().requestWakeup();
            command.onRetried("its backoff has ended");
        } else if (reminder != null) {
            discardReminder(reminder);
        } else {
            command.refuse("it is no longer pending");
        }
    }

    private void discardMessage(OutgoingMessage message) {
        ProcessType process = typeContext.protocol().process();
        boolean isOrphaned = Objects.requireNonNull(relay.tracker().outbox()).isOrphaned(message);
        if (process != null && !isOrphaned) {
            command.refuse(process.discardRefusal());
            return;
        }
        // The answer may have arrived while the command was queued.
        OverdueItem latest = relay.progress()
                .failedAttempts()
                .find(relay.self().id(), command.item().key());
        List<BehaviorOutput> outputs = null;
        if (latest != null && latest.isAnswered()) {
            // A rejection would make the sender compensate for a message that may have taken effect.
            command.setPendingEffect("the receiver had answered it, so its answer was dropped and no handler ran");
        } else if (isOrphaned || command.action() == Action.REMOVE) {
            command.setPendingEffect("no handler ran" + MAY_BE_HANDLED);
        } else {
            try {
                outputs = runRejectionHandler(message);
            } catch (Throwable unreadable) { // A request's constructor and an upcast are user code.
                endObservation(Result.REFUSED, null);
                command.refuse("it cannot be decoded (" + FailedAttempts.describe(unreadable) + ")" + FORCE_HINT);
                return;
            }
            command.setPendingEffect((outputs == null
                            ? "the sender has no onRejected handler for it"
                            : "the sender's onRejected handler gets it as a rejection")
                    + MAY_BE_HANDLED);
        }
        relay.tracker().beginReply(message);
        write(outputs);
    }

    /** Returns null if the entity has no handler for the rejection. */
    private @Nullable List<BehaviorOutput> runRejectionHandler(OutgoingMessage message) {
        EntityBehavior behavior = instance.behavior();
        if (behavior.observesRejection(message)) {
            List<Rejection> discarded = List.of(new Rejection(message, RepairCommand.DISCARD_REASON));
            return runHandler(
                    ReplyTurn.Answer.class,
                    message.trace(),
                    message.context(),
                    () -> behavior.receiveObservedRejections(discarded));
        } else if (!behavior.handlers().hasResponseHandlers()) {
            return null;
        }
        Object request = typeContext.outboxSender().decodeMessage(message);
        return runHandler(
                ReplyTurn.Answer.class,
                message.trace(),
                message.context(),
                () -> behavior.receiveRejection(
                        message.tag(), request, null, RepairCommand.DISCARD_REASON, RequestOutcome.NOT_APPLIED));
    }

    private void discardReminder(Reminder reminder) {
        ProcessType process = typeContext.protocol().process();
        if (process != null && belongsTo(process, reminder)) {
            command.refuse(process.discardRefusal());
            return;
        }
        if (reminder.recurrence().isEmpty() || command.action() == Action.REMOVE) {
            command.setPendingEffect("it will not fire again");
            relay.tracker().beginReminder(new Reminder(reminder.name(), reminder.dueMillis(), reminder.request(), ""));
        } else {
            command.setPendingEffect("this occurrence was skipped, and it fires again at its next scheduled time");
            relay.tracker().beginReminder(reminder);
        }
        write(null);
    }

    private static boolean belongsTo(ProcessType process, Reminder reminder) {
        LegacyReply deferred = LegacyReply.fromReminder(reminder);
        return deferred == null
                ? process.ownsReminder(reminder.name())
                : !deferred.message().tag().isEmpty();
    }

    /** Starts the write. If that succeeds, the command ends with the write. */
    private void write(@Nullable List<BehaviorOutput> handlerOutputs) {
        String hint = handlerOutputs == null ? "" : FORCE_HINT;
        try {
            perform(handlerOutputs == null ? instance.behavior().storeDeliveryState() : handlerOutputs);
        } catch (EntityFailure failure) {
            Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
            command.refuse("the entity failed (" + FailedAttempts.describe(cause) + ")" + hint);
            throw failure;
        }
    }

    @Override
    protected boolean keepsTombstone() {
        return true;
    }

    @Override
    protected boolean isStoredWork() {
        return true;
    }

    @Override
    protected void onCommitted(boolean isErasure) {
        if (isErasure) {
            relay.progress().failedAttempts().remove(instance.mailbox().entityId());
        }
        command.onWriteCommitted();
    }

    @Override
    protected void onWriteFailed(String description, Throwable cause) {
        command.onWriteFailed(description);
    }

    @Override
    protected void onLeaseLost() {
        command.refuse("its node has no lease; try again");
    }
}
