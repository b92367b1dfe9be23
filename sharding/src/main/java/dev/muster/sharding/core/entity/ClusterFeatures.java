package dev.muster.sharding.core.entity;

/**
 * The features that all members and the store support. Data that needs a missing feature must not be stored or sent.
 */
public interface ClusterFeatures {
    /** Returns whether all members can read stored replies to idempotent requests. */
    boolean supportsStoredReplies();

    /** Returns whether all members can read outbox messages and reminders. */
    boolean supportsOutboxAndReminders();

    /** Returns whether all members can read the trace contexts stored with outbox messages and reminders. */
    default boolean supportsStoredTraces() {
        return true;
    }

    /** Returns whether all members can continue workflows with loops, detours, branches and children. */
    default boolean supportsWorkflowGraphs() {
        return true;
    }

    /** Returns whether all members can continue a workflow that is between two steps. */
    default boolean supportsOpenWorkflowSteps() {
        return true;
    }

    /**
     * Returns whether the store rejects a former owner's events for this entity type at write time, as opposed to
     * detecting them at recovery.
     */
    default boolean supportsJournalFence(String typeName) {
        return true;
    }
}
