package dev.muster.sharding.core.delivery;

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

    public DeliveryRecord {
        replies = List.copyOf(replies);
        entries = List.copyOf(entries);
    }

    public static DeliveryRecord ofReply(StoredReply storedReply) {
        return new DeliveryRecord(0, List.of(storedReply), List.of());
    }

    public boolean isEmpty() {
        return equals(EMPTY);
    }
}
