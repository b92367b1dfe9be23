package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.foundation.threads.Platform;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;

/**
 * Records what happens in a simulation. It keeps the latest entries for a report, and a fingerprint of the whole run to
 * check that a seed repeats. Not thread safe.
 */
public final class Trace {
    /** The name of the test as a sender and receiver of messages. */
    public static final String TEST = "test";

    static final int MAX_ENTRIES = 100_000;

    private final Platform clock;
    private final Deque<Entry> entries = new ArrayDeque<>();
    private long droppedCount;
    private long fingerprint;

    public enum Kind {
        REQUEST,
        REPLY,
        /** Something that happened at one participant, such as a commit. */
        NOTE,
        FAULT
    }

    /**
     * One thing that happened.
     *
     * @param to the same as {@code from}, unless it is a message
     * @param text describes it; evaluated only for a report, because most runs never need it
     */
    public record Entry(long timeNanos, Kind kind, String from, String to, Supplier<String> text) {}

    Trace(Platform clock) {
        this.clock = clock;
    }

    public void addMessage(Kind kind, String from, String to, Supplier<String> text) {
        if (entries.size() == MAX_ENTRIES) {
            entries.remove();
            droppedCount++;
        }
        entries.add(new Entry(clock.nanoTime(), kind, from, to, text));
        addToFingerprint(31 * from.hashCode() + to.hashCode());
    }

    public void addNote(String participant, Supplier<String> text) {
        addMessage(Kind.NOTE, participant, participant, text);
    }

    public void addFault(String participant, Supplier<String> text) {
        addMessage(Kind.FAULT, participant, participant, text);
    }

    /** Makes the fingerprint depend on the current time and on a hash that is the same in every JVM. */
    void addToFingerprint(int contentHash) {
        fingerprint = (fingerprint * 1_000_003 + clock.nanoTime()) * 1_000_003 + contentHash;
    }

    public List<Entry> entries() {
        return List.copyOf(entries);
    }

    /** Returns how many of the earliest entries are no longer kept. */
    public long droppedCount() {
        return droppedCount;
    }

    public long fingerprint() {
        return fingerprint;
    }
}
