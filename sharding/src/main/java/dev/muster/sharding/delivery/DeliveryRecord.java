package dev.muster.sharding.delivery;

import java.util.List;

/**
 * What is stored of a {@link DeliveryState}: all of it with a state, and what is new with events.
 *
 * @param evictedBeforeMillis no key that was tried first before this time is known to be new; 0 if none was forgotten
 * @param entries in the order in which they count
 */
public record DeliveryRecord(long evictedBeforeMillis, List<StoredReply> replies, List<DeliveryEntry> entries) {
    /** Of a ledger in which nothing is. */
    public static final DeliveryRecord EMPTY = new DeliveryRecord(0, List.of(), List.of());

    public DeliveryRecord {
        replies = List.copyOf(replies);
        entries = List.copyOf(entries);
    }

    /** One new answer. */
    public static DeliveryRecord ofReply(StoredReply storedReply) {
        return new DeliveryRecord(0, List.of(storedReply), List.of());
    }

    /** Whether it says nothing. */
    public boolean isEmpty() {
        return equals(EMPTY);
    }
}
