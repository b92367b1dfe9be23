package dev.muster.persistence.health;

/**
 * A problem that prevents a store from accepting writes or from advancing its event log, as reported by {@link StoreHealth}.
 *
 * @param kind the machine-readable category
 * @param sentence a description for operators, with the cause and the remedy
 */
public record StoreFault(Kind kind, String sentence) {
    /** The category of a fault. Every fault except {@link #DAMAGED} clears automatically once its cause is gone. */
    public enum Kind {
        /** Another process holds the store's write lock, or a lock on its event log, and does not release it. */
        LOCKED,
        /** The disk is full. */
        FULL,
        /**
         * Stored data is unreadable, or acknowledged writes are missing, which lasts until the node is restarted. Also
         * reported while an option of a Cassandra table deletes or hides data.
         */
        DAMAGED,
        /** The store is unreachable or rejects requests. */
        UNAVAILABLE
    }
}
