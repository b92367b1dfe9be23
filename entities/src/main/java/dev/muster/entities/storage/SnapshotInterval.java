package dev.muster.entities.storage;

import dev.muster.entityapi.protocol.Envelope;

/**
 * Counts what an entity has written since its last snapshot. The snapshot setting counts only the user's events.
 * Delivery-state entries have their own limit, so that an entity that writes only those still recovers quickly. Not
 * thread safe.
 */
final class SnapshotInterval {
    private static final int MIN_DELIVERY_ENTRIES = 100;

    private int events;
    private int deliveryEntries;

    void count(Envelope entry) {
        if (entry instanceof StoredEvent) {
            events++;
        } else {
            deliveryEntries++;
        }
    }

    /**
     * Returns whether a snapshot is due.
     *
     * @param deliveryStateSize a snapshot waits for at least this many entries, so that it costs no more than the
     *     writes did
     */
    boolean isSnapshotDue(int everyEvents, int deliveryStateSize) {
        return (events >= everyEvents || deliveryEntries >= Math.max(everyEvents, MIN_DELIVERY_ENTRIES))
                && events + deliveryEntries >= deliveryStateSize;
    }

    void reset() {
        events = 0;
        deliveryEntries = 0;
    }
}
