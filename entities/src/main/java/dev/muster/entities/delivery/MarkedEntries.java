package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.membership.legacy.ReminderMark;
import java.util.ArrayList;
import java.util.List;

/** Translates the kinds of entries whose only stored form is a {@link ReminderMark}. */
final class MarkedEntries {
    private MarkedEntries() {}

    /** Adds the removals that stand for an entry, or the entry itself if it has a form of its own. */
    static void addStoredForm(DeliveryEntry entry, List<DeliveryEntry> stored) {
        if (entry instanceof DeliveryEntry.MessageErases erasing) {
            stored.add(new ReminderRemoved(new ReminderMark.Erasing(erasing.number()).name()));
        } else if (entry instanceof DeliveryEntry.WaitingRequest waiting) {
            String asks = waiting.sentAsks();
            for (int start = 0; start < asks.length(); start += ReminderMark.SentAsks.MAX_PART_LENGTH) {
                String part =
                        asks.substring(start, Math.min(asks.length(), start + ReminderMark.SentAsks.MAX_PART_LENGTH));
                stored.add(new ReminderRemoved(new ReminderMark.SentAsks(part).name()));
            }
            stored.add(new ReminderRemoved(new ReminderMark.Waiting(
                            waiting.number(), waiting.id(), waiting.expiresAtMillis(), waiting.isOvertaken())
                    .name()));
        } else {
            stored.add(entry);
        }
    }

    /** Reverses {@link #addStoredForm}, and returns a new list. */
    static List<DeliveryEntry> restore(List<DeliveryEntry> stored) {
        List<DeliveryEntry> entries = new ArrayList<>(stored.size());
        String sentAsks = "";
        for (DeliveryEntry entry : stored) {
            ReminderMark mark = entry instanceof ReminderRemoved removal ? ReminderMark.parse(removal.name()) : null;
            if (mark instanceof ReminderMark.Erasing erasing) {
                entries.add(new DeliveryEntry.MessageErases(erasing.number()));
            } else if (mark instanceof ReminderMark.SentAsks asks) {
                sentAsks += asks.part();
            } else if (mark instanceof ReminderMark.Waiting waiting) {
                entries.add(new DeliveryEntry.WaitingRequest(
                        waiting.number(), waiting.id(), waiting.expiresAtMillis(), waiting.isOvertaken(), sentAsks));
                sentAsks = "";
            } else if (!(mark instanceof ReminderMark.PipeRestart)) {
                entries.add(entry);
            }
        }
        return entries;
    }
}
