package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.ProcessState;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.schema.EntitySchema;
import org.jspecify.annotations.Nullable;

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

    /**
     * Checks that every release can continue a process from a state. An earlier version of Muster may ignore parts of a
     * state instead of failing to read it, so comparing the value with that version's schema finds nothing.
     *
     * @param reader the schema of another release that must be able to read the state; null if there is none
     * @throws ReleaseMismatchException when the write has to wait until the rollout is over
     */
    default void checkProcessState(ProcessState state, @Nullable EntitySchema reader) {}

    /**
     * Returns whether the store rejects a former owner's events for this entity type at write time, as opposed to
     * detecting them at recovery.
     */
    default boolean supportsJournalFence(String typeName) {
        return true;
    }
}
