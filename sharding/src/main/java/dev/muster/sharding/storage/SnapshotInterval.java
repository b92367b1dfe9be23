package dev.muster.sharding.storage;

import dev.muster.sharding.codec.Envelope;

/**
 * Counts what an entity has written since its last snapshot. The snapshot setting counts only the user's events. Ledger
 * entries have their own limit, so that an entity that writes only those still recovers quickly. Not thread safe.
 */
final class SnapshotInterval {
    private static final int MIN_LEDGER_ENTRIES = 100;

    private int events;
    private int ledgerEntries;

    void count(Envelope entry) {
        if (entry instanceof StoredEvent) {
            events++;
        } else {
            ledgerEntries++;
        }
    }

    /**
     * Returns whether a snapshot is due.
     *
     * @param ledgerSize a snapshot waits for at least this many entries, so that it costs no more than the writes did
     */
    boolean isOver(int everyEvents, int ledgerSize) {
        return (events >= everyEvents || ledgerEntries >= Math.max(everyEvents, MIN_LEDGER_ENTRIES))
                && events + ledgerEntries >= ledgerSize;
    }

    void reset() {
        events = 0;
        ledgerEntries = 0;
    }
}
