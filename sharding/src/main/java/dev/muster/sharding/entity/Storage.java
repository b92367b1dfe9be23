package dev.muster.sharding.entity;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.ledger.LedgerPart;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores what one instance of an entity decides to keep. There is one read or write at a time; the entity's activation gets the outcome of each as
 * {@link News}. An implementation overrides only the methods that its kind of entity uses.
 */
interface Storage {
    /** For entities that keep nothing. */
    Storage NONE = new Storage() {};

    /** What came of the read or the write under way. */
    record News(Storage from, Result result, @Nullable Throwable cause) {
        /** Why it did not succeed. */
        Throwable reason() {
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
    default void read(EntityInstance host) {
        throw new AssertionError("an entity without storage read it");
    }

    /**
     * Encodes events. What is returned writes them and {@code news}, all or none.
     *
     * @throws NotYet when not all members could read them; nothing has changed
     * @throws UnserializableMessage when they cannot be encoded
     */
    default Write persist(List<Object> events, LedgerPart news) {
        throw new AssertionError("an entity without events wrote " + events.size());
    }

    /**
     * Encodes a state. What is returned stores it and {@code ledger} in place of what was there before.
     *
     * @throws NotYet when not all members could read it; nothing has changed
     * @throws UnserializableMessage when it cannot be encoded
     */
    default Write save(Object state, LedgerPart ledger) {
        throw new AssertionError("an entity without a state of its own saved a " + state.getClass());
    }

    /** Erases all that is stored of the entity. What comes after that needs a new storage. */
    default void erase() {
        throw new AssertionError("an entity without storage erased it");
    }

    /** The behavior has the state that was written. */
    default void settled(EntityInstance host) {}

    /** The entity is to leave memory as soon as it can, as its shard moves. */
    default void hurry() {}

    /** Nothing will be read or written any more. */
    default void close() {}
}
