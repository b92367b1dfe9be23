package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.ProcessState;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.schema.EntitySchema;
import org.jspecify.annotations.Nullable;

/** What may be stored, given the store and the releases that a rollback can bring back. */
public interface ClusterFeatures {
    /** Returns whether trace contexts may be stored with outbox messages and reminders. */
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
