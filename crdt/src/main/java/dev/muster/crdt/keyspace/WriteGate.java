package dev.muster.crdt.keyspace;

/**
 * Ends the application's writes when a node stops. Additions to counters take no lock, so they check the gate twice:
 * one that finds it closed does not count, and one that finds it sealed afterward may have missed the hand-over.
 */
public final class WriteGate {
    private volatile boolean isClosed;
    private volatile boolean isSealed;

    void close() {
        isClosed = true;
    }

    void seal() {
        isClosed = true;
        isSealed = true;
    }

    void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("This node has stopped, so its replicated data cannot be written");
        }
    }

    void requireUnsealed() {
        if (isSealed) {
            throw new IllegalStateException("This node stopped during the addition, which may or may not count");
        }
    }
}
