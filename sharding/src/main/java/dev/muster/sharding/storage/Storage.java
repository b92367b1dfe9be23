package dev.muster.sharding.storage;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.threads.RunningEntity;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores what one instance of an entity decides to keep. There is one read or write at a time; the entity's activation gets the outcome of each as
 * a {@link Report}. An implementation overrides only the methods that its kind of entity uses.
 */
public interface Storage {
    /** For entities that keep nothing. */
    Storage NONE = new Storage() {};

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
        LedgerKeeper keeper();

        /** The same, which is made if there is none. */
        LedgerKeeper keeping();

        /** Nothing of that is stored any more, or it is read anew. */
        void forgetLedger();

        /** Takes what is stored of that. */
        default void remember(LedgerPart stored) {
            if (!stored.isEmpty()) {
                keeping().add(stored);
            }
        }
    }

    /** What came of the read or the write under way. */
    record Report(Storage from, Result result, @Nullable Throwable cause) {
        /** Why it did not succeed. */
        public Throwable reason() {
            return cause == null ? new IllegalStateException("no reason was given") : cause;
        }
    }

    /**
     * What has been encoded, and waits to be written.
     *
     * @param bytes of the events or the state
     */
    record Write(int bytes, Runnable begin) {}

    /** How it ended. */
    enum Result {
        DONE,
        /** Nothing was written, and the entity may go on from what is stored. */
        REFUSED,
        /** It is not known what is stored: perhaps another node has taken over. */
        FAILED
    }

    /** What it is, for people. */
    default String name() {
        return "nothing";
    }

    /** Reads what is stored into the behavior, which nobody else touches meanwhile. */
    default void read(Instance host) {
        throw new AssertionError("an entity without storage read it");
    }

    /**
     * Encodes events. What is returned writes them and {@code news}, all or none. The supplier may run the reply function, so it is called last.
     *
     * @throws NotYet when not all members could read them; nothing has changed
     * @throws UnserializableMessage when they cannot be encoded
     */
    default Write persist(List<Object> events, Supplier<LedgerPart> news) {
        throw new AssertionError("an entity without events wrote " + events.size());
    }

    /**
     * Encodes a state. What is returned stores it and {@code ledger} in place of what was there before.
     *
     * @throws NotYet when not all members could read it; nothing has changed
     * @throws UnserializableMessage when it cannot be encoded
     */
    default Write save(Object state, Supplier<LedgerPart> ledger) {
        throw new AssertionError("an entity without a state of its own saved a " + state.getClass());
    }

    /** Erases all that is stored of the entity. What comes after that needs a new storage. */
    default void erase() {
        throw new AssertionError("an entity without storage erased it");
    }

    /** The behavior has the state that was written. */
    default void settled(Instance host) {}

    /** The entity is to leave memory as soon as it can, as its shard moves. */
    default void hurry() {}

    /** Nothing will be read or written any more. */
    default void close() {}
}
