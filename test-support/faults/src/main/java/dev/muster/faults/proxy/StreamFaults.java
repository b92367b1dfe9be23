package dev.muster.faults.proxy;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.link.Chance;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;

/**
 * Decides when each chunk of bytes in one direction may be forwarded, and whether it is corrupted. It has no access to
 * the bytes, sockets or clock. Confined to the proxy thread.
 *
 * <p>A chunk is due after its delay, but never before an earlier chunk of the same connection. It then waits for the
 * bandwidth that all connections of the direction share, which transmits one chunk at a time at
 * {@link Bandwidth#bytesPerSecond}.
 */
final class StreamFaults {
    /** The maximum chunk size under corruption or a bandwidth limit: the TCP payload of one Ethernet packet. */
    static final int SEGMENT_BYTES = 1460;
    /** The maximum chunk size in all other cases. */
    static final int MAX_CHUNK_BYTES = 64 * 1024;
    /** Under a bandwidth limit, chunks are sized so that each takes at most this fraction of a second. */
    private static final int CHUNKS_PER_SECOND = 20;

    private long randomState;
    private LinkState state = LinkState.CLEAR;
    private long busyUntilNanos;
    private int stateVersion;

    StreamFaults(long seed) {
        this.randomState = Chance.mixed(seed);
    }

    /**
     * The decision about one chunk, made when it arrives.
     *
     * @param dueNanos the earliest time at which the chunk may be forwarded
     * @param flippedBit the index of the bit to flip, counted from the start of the chunk, or -1 for none
     */
    record ChunkDecision(long dueNanos, int flippedBit) {}

    /** Replaces the state. Buffered chunks keep their delay and corruption, but must reserve bandwidth again. */
    void setState(LinkState newState, long nowNanos) {
        state = newState;
        busyUntilNanos = nowNanos;
        stateVersion++;
    }

    LinkState state() {
        return state;
    }

    /**
     * Returns the number of {@link #setState} calls so far. A bandwidth reservation from an earlier version is invalid.
     */
    int stateVersion() {
        return stateVersion;
    }

    boolean isCut() {
        return state.isCut();
    }

    /** Returns the maximum size of the next chunk, which is at least 1. */
    int maxChunkBytes() {
        LinkFaults faults = state.faults();
        if (faults.bandwidth().isLimited()) {
            long bytesPerSlot = faults.bandwidth().bytesPerSecond() / CHUNKS_PER_SECOND;
            return (int) Math.max(1, Math.min(SEGMENT_BYTES, bytesPerSlot));
        }
        return faults.corruption() > 0 ? SEGMENT_BYTES : MAX_CHUNK_BYTES;
    }

    /**
     * Returns how many bytes one connection may buffer: the smaller of {@code capacity} and the link's queue size, but
     * at least one chunk.
     */
    int maxBufferedBytes(int capacity) {
        long queueBytes = state.faults().bandwidth().queueBytes();
        return (int) Math.max(maxChunkBytes(), Math.min(capacity, queueBytes));
    }

    /**
     * Samples the delay and corruption of a new chunk.
     *
     * @param previousDueNanos the due time of the connection's previous chunk, or any past time for its first chunk
     * @param bytes the size of the chunk, or 0 for the end of the stream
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
     * Reserves bandwidth for a due chunk and returns the time at which its last byte is transmitted. Call it in
     * forwarding order, and only while the direction is open.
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
