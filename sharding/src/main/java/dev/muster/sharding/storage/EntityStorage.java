package dev.muster.sharding.storage;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.DeliveryTracker;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.codec.ReleaseMismatchException;
import dev.muster.sharding.delivery.DeliveryRecord;
import dev.muster.sharding.threads.RunningEntity;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores what one instance of an entity decides to keep. There is one read or write at a time; the entity's activation gets the outcome of each as
 * a {@link Report}. An implementation overrides only the methods that its kind of entity uses.
 */
public interface EntityStorage {
    /** For entities that keep nothing. */
    EntityStorage NONE = new EntityStorage() {};

    /** Whose storage it is. Thread safe. */
    interface Client extends RunningEntity {
        /** Takes a {@link Report}. */
        boolean tell(Object message);
    }

    /** What is read into, and what a snapshot is made of. */
    interface Instance {
        EntityBehavior behavior();

        /** What it remembers beside its state; null if it never had anything. */
        @Nullable
        DeliveryTracker trackerIfPresent();

        /** The same, which is made if there is none. */
        DeliveryTracker getOrCreateTracker();

        /** Nothing of that is stored any more, or it is read anew. */
        void clearDeliveryState();

        /** Takes what is stored of that. */
        default void restoreDeliveryState(DeliveryRecord stored) {
            if (!stored.isEmpty()) {
                getOrCreateTracker().restore(stored);
            }
        }
    }

    /** What came of the read or the write under way. */
    record Report(
            EntityStorage from, Result result, @Nullable Throwable cause) {
        /** Why it did not succeed. */
        public Throwable causeOrDefault() {
            return cause == null ? new IllegalStateException("no reason was given") : cause;
        }
    }

    /**
     * What has been encoded, and waits to be written.
     *
     * @param bytes of the events or the state
     */
    record EncodedWrite(int bytes, Runnable startAction) {}

    /** How it ended. */
    enum Result {
        SUCCEEDED,
        /** Nothing was written, and the entity may go on from what is stored. */
        REJECTED,
        /** It is not known what is stored: perhaps another node has taken over. */
        FAILED
    }

    /** What it is, for people. */
    default String displayName() {
        return "nothing";
    }

    /** Reads what is stored into the behavior, which nobody else touches meanwhile. */
    default void recover(Instance instance) {
        throw new AssertionError("recovery was requested for an entity without storage");
    }

    /**
     * Encodes events. What is returned writes them and {@code deliveryChanges}, all or none. The supplier may run the reply function, so it is called last.
     *
     * @throws ReleaseMismatchException when not all members could read them; nothing has changed
     * @throws UnserializableMessage when they cannot be encoded
     */
    default EncodedWrite persist(List<Object> events, Supplier<DeliveryRecord> deliveryChanges) {
        throw new AssertionError("an entity that is not event-sourced tried to persist " + events.size() + " events");
    }

    /**
     * Encodes a state. What is returned stores it and {@code deliveryState} in place of what was there before.
     *
     * @throws ReleaseMismatchException when not all members could read it; nothing has changed
     * @throws UnserializableMessage when it cannot be encoded
     */
    default EncodedWrite save(Object state, Supplier<DeliveryRecord> deliveryState) {
        throw new AssertionError("an entity without durable state tried to save a " + state.getClass());
    }

    /** Erases all that is stored of the entity. What comes after that needs a new storage. */
    default void erase() {
        throw new AssertionError("erasure was requested for an entity without storage");
    }

    /** The behavior has the state that was written. */
    default void afterCommit(Instance instance) {}

    /** The entity is to leave memory as soon as it can, as its shard moves. */
    default void abortLongRecovery() {}

    /** Nothing will be read or written any more. */
    default void close() {}
}
