package dev.muster.runtime.upgrade;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import dev.muster.runtime.Node;
import java.util.List;

/** Reads a store without Muster, and makes it refuse writes so that a writer leaves unfinished work. */
interface StoreDatabase extends AutoCloseable {
    /**
     * A stored event, snapshot or durable state.
     *
     * @param payload has one character for each byte, so that it can be searched
     */
    record Entry(String persistenceId, String payload) {
        static Entry of(byte[] persistenceId, byte[] payload) {
            return new Entry(new String(persistenceId, UTF_8), new String(payload, ISO_8859_1));
        }
    }

    /** Returns the payloads of one persistence id as one text. */
    static String payloadsOf(String persistenceId, List<Entry> entries) {
        return entries.stream()
                .filter(entry -> entry.persistenceId().equals(persistenceId))
                .map(Entry::payload)
                .collect(joining());
    }

    /** Makes a node use this store. */
    void configure(Node.Builder builder);

    /** Adds what a node with views needs besides the store. */
    default void configureViews(Node.Builder builder) {}

    List<Entry> events();

    List<Entry> snapshots();

    List<Entry> states();

    /** Returns the scan position of each view, with the view's name in place of a persistence id. */
    List<Entry> viewPositions();

    /** Returns the column of the cluster record that lists the removed nodes. */
    String formerMembers();

    /** Refuses new events of a persistence id until {@link #allowEvents} is called. */
    void refuseEvents(String persistenceId);

    void allowEvents();

    /** Refuses new events that contain a text, with one byte per character, until {@link #allowAllContents} is called. */
    void refuseEventsContaining(String text);

    void allowAllContents();

    /** Returns how many events to write at once, so that three writes exceed what an erasure removes in one step. */
    int eventsPerLargeWrite();

    /** Lets the erasure of an entity take its first step only, until {@link #allowErasures} is called. */
    void interruptErasure(String entityId);

    void allowErasures();

    @Override
    default void close() {}
}
