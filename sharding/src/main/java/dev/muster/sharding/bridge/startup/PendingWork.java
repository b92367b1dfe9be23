package dev.muster.sharding.bridge.startup;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The pending outbox messages and reminders of one entity, and its inbox, as read from its stored delivery state. */
final class PendingWork {
    private final SortedMap<Long, OutgoingMessage> messages = new TreeMap<>();
    private final SortedMap<String, Reminder> reminders = new TreeMap<>();
    private final Map<OutboxMessageKey.Origin, HandledMessage> inbox = new HashMap<>();
    private long generation;

    private PendingWork() {}

    static PendingWork of(List<DeliveryRecord> deliveryState) {
        PendingWork work = new PendingWork();
        deliveryState.forEach(part -> part.entries().forEach(work::applyEntry));
        return work;
    }

    private void applyEntry(DeliveryEntry entry) {
        if (entry instanceof OutgoingMessage message) {
            messages.put(message.number(), message);
        } else if (entry instanceof DeliveryEntry.MessageSettled settled) {
            messages.remove(settled.number());
        } else if (entry instanceof Reminder reminder) {
            reminders.put(reminder.name(), reminder);
        } else if (entry instanceof DeliveryEntry.ReminderRemoved canceled) {
            reminders.remove(canceled.name());
        } else if (entry instanceof HandledMessage handled && !handled.isDeferred()) {
            inbox.put(handled.origin(), handled);
        } else if (entry instanceof DeliveryEntry.Generation generationEntry) {
            generation = generationEntry.id();
        }
    }

    /** Returns the outbox. It includes messages whose reply has arrived if the entity has not stored that fact yet. */
    Collection<OutgoingMessage> messages() {
        return messages.values();
    }

    Collection<Reminder> reminders() {
        return reminders.values();
    }

    /**
     * Returns the generation, which distinguishes this entity's messages from those of an erased entity with the same
     * id.
     */
    long generation() {
        return generation;
    }

    /** Returns the latest message that this entity has handled from a sender, together with its reply. */
    Optional<HandledMessage> lastHandled(OutboxMessageKey.Origin sender) {
        return Optional.ofNullable(inbox.get(sender));
    }
}
