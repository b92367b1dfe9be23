package dev.muster.entities.outbox;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.delivery.Reminders;
import dev.muster.entities.entity.OverdueItem;
import dev.muster.entities.entity.RequestRejector;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.UnserializableMessage;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the outbox messages and reminders of one shard whose last attempt was unsuccessful, whether or not their
 * entities are active. An entity's items are changed only by its activation, and can be read by any thread.
 */
public final class FailedAttempts {
    /** Further items of an entity are recorded when they fail after an earlier one has been resolved. */
    private static final int MAX_ITEMS_PER_ENTITY = 100;

    private static final int MAX_FAILURE_LENGTH = 300;

    private final Map<String, Map<String, OverdueItem>> itemsByEntity = new ConcurrentHashMap<>();

    /** An operator needs the idempotency key of a call to look it up at the service. */
    void recordMessage(
            EntityName sender,
            OutgoingMessage message,
            @Nullable String callKey,
            int queuedBehind,
            boolean isAnswered,
            Throwable cause) {
        OverdueItem previous = find(sender.id(), OverdueItem.keyOf(null, message.number()));
        put(new OverdueItem(
                sender,
                message.to(),
                null,
                message.number(),
                message.message().name(),
                previous == null ? 1 : previous.attempts() + 1,
                queuedBehind,
                isAnswered || (previous != null && previous.isAnswered()),
                (callKey == null ? "" : "the call with the idempotency key " + callKey + ": ") + describe(cause)));
    }

    void recordReminder(EntityName entity, Reminder reminder, Throwable cause) {
        OverdueItem previous = find(entity.id(), OverdueItem.keyOf(reminder.name(), reminder.dueMillis()));
        put(new OverdueItem(
                entity,
                null,
                reminder.name(),
                reminder.dueMillis(),
                reminder.request().name(),
                previous == null ? 1 : previous.attempts() + 1,
                0,
                false,
                describe(cause)));
    }

    private void put(OverdueItem item) {
        Map<String, OverdueItem> items =
                itemsByEntity.computeIfAbsent(item.entity().id(), id -> new ConcurrentHashMap<>(2));
        if (items.size() < MAX_ITEMS_PER_ENTITY || items.containsKey(item.key())) {
            items.put(item.key(), item);
        }
    }

    static String describe(Throwable cause) {
        if (cause instanceof UnserializableMessage) { // A decoder's message may quote the payload.
            return "UnserializableMessage: a request, a reply or a write cannot be decoded or encoded; see the log";
        }
        return Unicode.abbreviate(RequestRejector.describeFailure(cause), MAX_FAILURE_LENGTH);
    }

    /** Removes the items of an entity that were answered, fired, replaced or discarded. */
    void removeResolved(String entityId, DeliveryTracker tracker) {
        Map<String, OverdueItem> items = itemsByEntity.get(entityId);
        if (items != null) {
            items.values().removeIf(item -> findMessage(item, tracker) == null && findReminder(item, tracker) == null);
            if (items.isEmpty()) {
                itemsByEntity.remove(entityId);
            }
        }
    }

    /** Returns the message that an item stands for, or null if it is resolved or the item is a reminder. */
    static @Nullable OutgoingMessage findMessage(OverdueItem item, DeliveryTracker tracker) {
        Outbox outbox = tracker.outbox();
        return outbox == null || item.reminderName() != null ? null : outbox.findFirstInQueue(item.number());
    }

    /** Returns the reminder that an item stands for, or null if it is resolved or the item is a message. */
    static @Nullable Reminder findReminder(OverdueItem item, DeliveryTracker tracker) {
        Reminders reminders = tracker.reminders();
        String name = item.reminderName();
        Reminder reminder = reminders == null || name == null ? null : reminders.findByName(name);
        return reminder != null && reminder.dueMillis() == item.number() ? reminder : null;
    }

    @Nullable
    public OverdueItem find(String entityId, String key) {
        Map<String, OverdueItem> items = itemsByEntity.get(entityId);
        return items == null ? null : items.get(key);
    }

    /** Describes an entity's oldest message that keeps failing. A move or a lost reply fails only one or two attempts. */
    Optional<String> describeOldestFailing(String entityId) {
        return itemsByEntity.getOrDefault(entityId, Map.of()).values().stream()
                .filter(item -> item.attempts() > 2)
                .min(Comparator.comparingLong(OverdueItem::number))
                .map(item -> item.label() + " keeps failing: " + item.lastFailure());
    }

    public boolean contains(String entityId) {
        return itemsByEntity.containsKey(entityId);
    }

    public Stream<OverdueItem> stream() {
        return itemsByEntity.values().stream().flatMap(items -> items.values().stream());
    }

    void remove(String entityId) {
        itemsByEntity.remove(entityId);
    }
}
