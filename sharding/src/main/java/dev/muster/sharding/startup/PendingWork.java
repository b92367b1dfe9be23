package dev.muster.sharding.startup;

import dev.muster.sharding.delivery.LedgerEntry;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.request.SendKey;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** What the stored ledger of one entity says about its messages and reminders. */
final class PendingWork {
    private final SortedMap<Long, Outgoing> messages = new TreeMap<>();
    private final SortedMap<String, Reminder> reminders = new TreeMap<>();
    private final Map<SendKey.Origin, Incoming> handled = new HashMap<>();
    private long life;

    private PendingWork() {}

    static PendingWork of(List<LedgerPart> ledger) {
        PendingWork work = new PendingWork();
        ledger.forEach(part -> part.entries().forEach(work::add));
        return work;
    }

    private void add(LedgerEntry entry) {
        if (entry instanceof Outgoing message) {
            messages.put(message.number(), message);
        } else if (entry instanceof LedgerEntry.Settled settled) {
            messages.remove(settled.number());
        } else if (entry instanceof Reminder reminder) {
            reminders.put(reminder.name(), reminder);
        } else if (entry instanceof LedgerEntry.Unneeded canceled) {
            reminders.remove(canceled.name());
        } else if (entry instanceof Incoming incoming) {
            handled.put(incoming.origin(), incoming);
        } else if (entry instanceof LedgerEntry.Life begun) {
            life = begun.life();
        }
    }

    /** The outbox, which includes messages that were answered if the entity has not stored that yet. */
    Collection<Outgoing> messages() {
        return messages.values();
    }

    Collection<Reminder> reminders() {
        return reminders.values();
    }

    /** Distinguishes the messages of this entity from those of an erased one with the same id. */
    long life() {
        return life;
    }

    /** The latest message that this entity has handled from a sender, with its reply. */
    Optional<Incoming> lastHandled(SendKey.Origin sender) {
        return Optional.ofNullable(handled.get(sender));
    }
}
