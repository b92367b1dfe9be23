package dev.muster.crdt.handover;

import java.io.IOException;
import java.util.List;

/** A place where a stopping node leaves its hand-over, and where other nodes look for it. All methods may block. */
public interface HandOverPlace {
    /** Some chunks that the place holds, and the action that deletes exactly those. */
    record Batch(List<byte[]> chunks, Deletion deletion) {}

    @FunctionalInterface
    interface Deletion {
        void run() throws IOException;
    }

    /** Stores the chunks of a hand-over durably. */
    void put(long replica, List<byte[]> chunks) throws IOException;

    List<Batch> read() throws IOException;

    /** Returns a name for log messages. */
    String description();
}
