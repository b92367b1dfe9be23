package dev.muster.sharding.entity;

/** What the cluster and its store are able to, so that something may be stored and sent. */
public interface ClusterFeatures {
    /** The answers that entities remember. */
    boolean supportsStoredReplies();

    /** Messages that are stored before they are sent, and reminders. */
    boolean supportsOutboxAndReminders();

    /** Trace contexts that are stored with these. */
    default boolean supportsStoredTraces() {
        return true;
    }

    /** Whether the store refuses events of a former owner of an entity of this type at once. */
    default boolean supportsJournalFence(String typeName) {
        return true;
    }
}
