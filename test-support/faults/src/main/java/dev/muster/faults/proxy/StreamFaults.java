package dev.muster.faults.proxy;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.Chance;
import dev.muster.faults.LinkFaults;
import dev.muster.faults.LinkState;

/**
 * Decides what happens to the bytes of all connections in one direction between two nodes: when each chunk may go on, and
 * whether a bit of it flips. It sees no byte, no socket and no clock. Not thread safe: the thread of the proxy owns it.
 *
 * <p>A chunk that has arrived is due after its delay, never before an earlier one of its connection; once it is due it waits
 * for the line, which all connections share and which carries {@link Bandwidth#bytesPerSecond} and one chunk at a time.
 */
final class StreamFaults {
    /** What a chunk holds at most where chance or the line counts chunks: the content of one packet on Ethernet. */
    static final int SEGMENT_BYTES = 1460;
    /** What a chunk holds at most otherwise. */
    static final int MAX_CHUNK_BYTES = 64 * 1024;
    /** A narrow line is not taken by one chunk for longer than one part in so many of a second. */
    private static final int CHUNKS_PER_SECOND = 20;

    private long randomState;
    private LinkState state = LinkState.CLEAR;
    private long busyUntilNanos;
    private int stateVersion;

    /** Draws from {@code seed}. */
    StreamFaults(long seed) {
        this.randomState = Chance.mixed(seed);
    }

    /**
     * What is decided about one chunk when it arrives.
     *
     * @param dueNanos the instant before which it does not go on
     * @param flippedBit which of its bits flips, counted from the first of the first byte; -1 = none
     */
    record ChunkDecision(long dueNanos, int flippedBit) {}

    /** Replaces what holds. Chunks that have arrived keep their delay and their bits, but not their turn on the line. */
    void setState(LinkState newState, long nowNanos) {
        state = newState;
        busyUntilNanos = nowNanos;
        stateVersion++;
    }

    /** What holds. */
    LinkState state() {
        return state;
    }

    /** How often {@link #setState} was called: a turn on the line from an earlier count is void. */
    int stateVersion() {
        return stateVersion;
    }

    /** Whether nothing goes on. */
    boolean isCut() {
        return state.isCut();
    }

    /** How many bytes the next chunk may hold, at least 1. */
    int maxChunkBytes() {
        LinkFaults faults = state.faults();
        if (faults.bandwidth().isLimited()) {
            long bytesPerSlot = faults.bandwidth().bytesPerSecond() / CHUNKS_PER_SECOND;
            return (int) Math.max(1, Math.min(SEGMENT_BYTES, bytesPerSlot));
        }
        return faults.corruption() > 0 ? SEGMENT_BYTES : MAX_CHUNK_BYTES;
    }

    /** How many bytes of one connection may wait, of {@code capacity}; at least one chunk. */
    int maxBufferedBytes(int capacity) {
        long queueBytes = state.faults().bandwidth().queueBytes();
        return (int) Math.max(maxChunkBytes(), Math.min(capacity, queueBytes));
    }

    /**
     * A chunk of so many bytes has arrived; 0 = the end of the stream.
     *
     * @param previousDueNanos when the one before it in its connection is due; for the first, any instant that is past
     */
    ChunkDecision onChunkArrived(long nowNanos, long previousDueNanos, int bytes) {
        randomState += Chance.STEP;
        long bits = Chance.mixed(randomState);
        LinkFaults faults = state.faults();
        long dueNanos = nowNanos + faults.delay().drawn(bits);
        if (previousDueNanos - dueNanos > 0) {
            dueNanos = previousDueNanos;
        }
        boolean isCorrupted = bytes > 0 && Chance.unit(Chance.mixed(bits + 2)) < faults.corruption();
        int bit = isCorrupted ? (int) Chance.below(Chance.mixed(bits + 3), 8L * bytes) : -1;
        return new ChunkDecision(dueNanos, bit);
    }

    /**
     * Takes the line for a chunk that is due, and returns the instant at which its last byte has passed. Call it in the
     * order in which chunks are to go, while nothing is cut.
     */
    long reserveBandwidth(long dueNanos, int bytes) {
        Bandwidth bandwidth = state.faults().bandwidth();
        if (!bandwidth.isLimited() || bytes == 0) {
            return dueNanos;
        }
        long startNanos = busyUntilNanos - dueNanos > 0 ? busyUntilNanos : dueNanos;
        busyUntilNanos = startNanos + bandwidth.nanosFor(bytes);
        return busyUntilNanos;
    }
}
