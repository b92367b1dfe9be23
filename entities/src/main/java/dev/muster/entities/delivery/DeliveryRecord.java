package dev.muster.entities.delivery;

import dev.muster.entities.foundation.request.ContextText;
import java.util.List;

/**
 * The stored form of a {@link DeliveryState}. A record stored with a state contains the whole delivery state, and one
 * stored with events contains only the changes.
 *
 * @param evictedBeforeMillis the replies to keys first tried before this time may have been evicted; 0 if none were
 * @param entries the changes to the outbox, the inbox and the reminders, in the order in which they apply
 */
public record DeliveryRecord(long evictedBeforeMillis, List<StoredReply> replies, List<DeliveryEntry> entries) {
    public static final DeliveryRecord EMPTY = new DeliveryRecord(0, List.of(), List.of());

    private static final int ENTRY_OVERHEAD_BYTES = 200;

    public DeliveryRecord {
        replies = List.copyOf(replies);
        entries = List.copyOf(entries);
    }

    public static DeliveryRecord ofReply(StoredReply storedReply) {
        return new DeliveryRecord(0, List.of(storedReply), List.of());
    }

    /** Returns roughly how much heap the record takes. */
    public long estimatedBytes() {
        long bytes = 0;
        for (StoredReply reply : replies) {
            bytes += reply.estimatedBytes();
        }
        for (DeliveryEntry entry : entries) {
            bytes += ENTRY_OVERHEAD_BYTES + payloadBytesOf(entry) + ContextText.estimateBytes(entry.context());
        }
        return bytes;
    }

    private static long payloadBytesOf(DeliveryEntry entry) {
        if (entry instanceof DeliveryEntry.OutgoingMessage outgoing) {
            return outgoing.message().cbor().size();
        } else if (entry instanceof DeliveryEntry.HandledMessage handled) {
            return handled.answer().value().size();
        } else if (entry instanceof DeliveryEntry.Reminder reminder) {
            return reminder.request().cbor().size();
        }
        return 0;
    }

    public boolean isEmpty() {
        return equals(EMPTY);
    }
}
