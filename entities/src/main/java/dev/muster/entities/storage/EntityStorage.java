package dev.muster.entities.storage;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.foundation.threads.RunningEntity;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.lifecycle.StoreResult;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The persistence of one entity instance. At most one read or write is in progress, and the entity's activation
 * receives the result of each as a {@link Report}. An implementation overrides only the methods that its kind of entity
 * uses.
 */
public interface EntityStorage {
    /** The storage of entities that are not persistent. */
    EntityStorage NONE = new EntityStorage() {};

    long UNKNOWN_VERSION = -1;

    /** The entity that this storage belongs to, and that receives its results. Thread safe. */
    interface Client extends RunningEntity {
        /** Returns whether the node has a lease, without which the entity must not take a fence. */
        default boolean hasLease() {
            return true;
        }

        /**
         * Enqueues a {@link Report} or a {@link Continuation} in the entity's mailbox. Returns false if the mailbox is
         * closed.
         */
        boolean tell(Object message);
    }

    /** The entity instance that recovery loads data into, and that snapshots are taken from. */
    interface Instance {
        EntityBehavior behavior();

        /** Returns the initial state of a new entity object. That of this one may have been changed in place. */
        Object newInitialState();

        /** Returns the tracker of the delivery state, or null if the entity has never had any. */
        @Nullable
        DeliveryTracker trackerIfPresent();

        DeliveryTracker getOrCreateTracker();

        /** Drops the delivery state, because it was erased or is about to be read again. */
        void clearDeliveryState();

        /** Applies delivery state that was read from the store. */
        default void restoreDeliveryState(DeliveryRecord stored) {
            if (!stored.isEmpty()) {
                getOrCreateTracker().restore(stored);
            }
        }
    }

    /** The result of a read or a write. */
    record Report(
            EntityStorage from,
            StoreResult result,
            @Nullable Throwable cause) {
        /** Returns the cause of a failure, or a placeholder exception if none was given. */
        public Throwable causeOrDefault() {
            return cause == null ? new IllegalStateException("no reason was given") : cause;
        }
    }

    /** What a newly taken fence proves about a write that the store has reported as failed. */
    enum WriteOutcome {
        /** No attempt has been stored, or ever will be. */
        NOT_STORED,
        /** The write has committed, has no further step, and is the last one in the store. */
        STORED,
        UNKNOWN
    }

    /** The next step of a read or a write. The entity's activation runs it, unless it has closed that storage since. */
    record Continuation(EntityStorage from, Runnable step) {}

    /** A write that has been encoded but not started.
     *
     * @param bytes the encoded size of the events or the state
     * @param journalEntries what an event-sourced entity appends
     * @param startAction starts the write
     */
    record EncodedWrite(int bytes, List<Envelope> journalEntries, Runnable startAction) {
        public EncodedWrite(int bytes, Runnable startAction) {
            this(bytes, List.of(), startAction);
        }
    }

    /** Returns the highest sequence number of an event-sourced entity that is not writing. */
    default long lastSequenceNr() {
        return 0;
    }

    /**
     * Returns a number that every write and erasure changes, for an entity that is not writing. It is {@link #UNKNOWN_VERSION}
     * if there is none, or if a failed write could still be stored after the next recovery.
     */
    default long fencedVersion() {
        return UNKNOWN_VERSION;
    }

    /**
     * Takes the fence again after a failed write, and passes on its outcome. The write may be started again if the store
     * still has the {@link #fencedVersion} that it started from. A failure to take the fence is reported instead.
     */
    default void rewindTo(long version, Consumer<WriteOutcome> onChecked) {
        throw new AssertionError("a write was kept for an entity without storage");
    }

    /** Returns whether the entity was erased, and has stored nothing but its tombstone since. */
    default boolean isErased() {
        return false;
    }

    /** Returns whether an erased entity has a tombstone that only {@link #updateTombstone} removes. */
    default boolean hasTombstone() {
        return false;
    }

    /** Returns whether an erasure has left the events in the journal, until {@link #finishErasure}. */
    default boolean hasErasedEvents() {
        return false;
    }

    /**
     * Returns false while a tombstone beside the journal or erased events are involved in each write. Writes must not be
     * {@linkplain #combine combined} then, and every erasure takes several steps.
     */
    default boolean isPlain() {
        return true;
    }

    /** Returns the sequence number at which an event-sourced entity was last erased, or 0. */
    default long erasedAtNr() {
        return 0;
    }

    /** Returns why the recovery has failed if the stored data is the cause, and otherwise null. */
    default @Nullable UnreadableData unreadableData() {
        return null;
    }

    default SystemStore store() {
        throw new AssertionError("the store was requested for an entity without storage");
    }

    /** Returns the copy of the entity's data that this storage keeps in memory, if any. */
    default @Nullable Object retainedData() {
        return null;
    }

    /** Returns the name of the store, for log and error messages. */
    default String displayName() {
        return "nothing";
    }

    /**
     * Starts loading the stored data into the instance. No other thread may use its behavior until the result is
     * reported.
     */
    default void recover(Instance instance) {
        throw new AssertionError("recovery was requested for an entity without storage");
    }

    /**
     * Encodes events, and returns a write that stores them and the changes to the delivery state atomically. The
     * supplier may run the reply function, so it is called last.
     *
     * @throws ReleaseMismatchException if some member could not read the events; nothing has changed
     * @throws UnserializableMessage if they cannot be encoded
     */
    default EncodedWrite persist(
            List<Object> events, RequestContext context, Supplier<DeliveryRecord> deliveryChanges) {
        throw new AssertionError("an entity that is not event-sourced tried to persist " + events.size() + " events");
    }

    /**
     * Encodes a state, and returns a write that replaces the stored state and delivery state.
     *
     * @throws ReleaseMismatchException if some member could not read the state; nothing has changed
     * @throws UnserializableMessage if it cannot be encoded
     */
    default EncodedWrite save(Object state, Supplier<DeliveryRecord> deliveryState) {
        throw new AssertionError("an entity without durable state tried to save a " + state.getClass());
    }

    /** Like {@link #save}, for a write that leaves the state as it is. */
    default EncodedWrite saveUnchanged(Object state, Supplier<DeliveryRecord> deliveryState) {
        return save(state, deliveryState);
    }

    /** Is called when the write that is being prepared has been accepted, although it has not started. */
    default void onWriteAccepted() {}

    /** Returns the state without any changes in place. If this throws, the entity must restart. */
    default Object committedState(Instance instance) {
        throw new IllegalStateException("its state was changed outside apply, and only a replay can restore it");
    }

    /** Returns one write that stores what the given ones would store one after the other. */
    default EncodedWrite combine(List<EncodedWrite> writes) {
        return writes.get(writes.size() - 1);
    }

    /**
     * Starts erasing the entity. This storage cannot be used afterward.
     *
     * @param tombstone the delivery state that remains, which may be empty
     * @param keepsEvents whether a consumer still needs the events
     */
    default void erase(DeliveryRecord tombstone, boolean keepsEvents) {
        throw new AssertionError("erasure was requested for an entity without storage");
    }

    /** Returns a write that replaces the tombstone of an erased entity, or removes it if the new one is empty. */
    default EncodedWrite updateTombstone(DeliveryRecord tombstone) {
        throw new AssertionError("an entity without storage has no tombstone");
    }

    /** Returns a write that deletes the erased events, and keeps the tombstone or the new entity's whole delivery state. */
    default EncodedWrite finishErasure(DeliveryRecord remains) {
        throw new AssertionError("an entity that is not event-sourced has no erased events");
    }

    /** Called after a write has committed and the behavior has the new state. This is where a due snapshot is taken. */
    default void afterCommit(Instance instance) {}

    /** Aborts a long recovery, because the entity's shard is moving and must not wait for it. */
    default void abortLongRecovery() {}

    /** Releases this storage's resources. No further reads or writes follow. */
    default void close() {}
}
