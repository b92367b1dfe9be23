package dev.muster.faults.proxy;

import dev.muster.faults.proxy.StreamFaults.ChunkDecision;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Buffers one direction of a proxied connection: the bytes that were read from the source socket and not yet written to
 * the sink.
 *
 * <p>It holds at most {@link #CAPACITY_BYTES} bytes. While it is full, the proxy stops reading, so the sender's TCP
 * window fills as it would without acknowledgments. Confined to the proxy thread.
 */
final class StreamBuffer {
    /** The maximum number of buffered bytes, including the overhead of each chunk. */
    static final int CAPACITY_BYTES = 256 * 1024;
    /** Charged for each chunk in addition to its bytes, so that the number of tiny chunks is bounded too. */
    private static final int CHUNK_OVERHEAD_BYTES = 64;

    /** How the source ended the stream. */
    enum EndKind {
        /** The sender closed its output, and the other direction stays open. */
        CLOSED,
        /** The sender's connection broke, so the receiver must see a reset. */
        RESET
    }

    /** The result of {@link #writeTo}. */
    enum WriteResult {
        /** Everything that is currently due has been written. */
        WRITTEN,
        /** The sink's socket buffer is full. */
        BLOCKED,
        /** Everything has been written, and the sender has closed its output. */
        CLOSED,
        /** Everything has been written, and the sender's connection broke. */
        RESET
    }

    private static final class Chunk {
        private final ByteBuffer bytes;
        private final int size;
        private final long dueNanos;
        private long transmittedNanos;
        private int reservationVersion = -1;

        Chunk(ByteBuffer bytes, long dueNanos) {
            this.bytes = bytes;
            this.size = bytes.remaining();
            this.dueNanos = dueNanos;
        }
    }

    private final ProxyLink link;
    private final Deque<Chunk> chunks = new ArrayDeque<>();
    private int bufferedBytes;
    private long lastDueNanos;
    private EndKind endKind = EndKind.CLOSED;
    private boolean hasSourceEnded;
    private boolean isFinished;
    private boolean isBlocked;
    private boolean isSinkClosed;

    StreamBuffer(ProxyLink link, long nowNanos) {
        this.link = link;
        this.lastDueNanos = nowNanos;
    }

    ProxyLink link() {
        return link;
    }

    /**
     * Returns whether the proxy should read from the source: the stream has not ended, and the bytes can be buffered or
     * will be discarded.
     */
    boolean canAcceptBytes() {
        return !hasSourceEnded && (isSinkClosed || freeBytes() > 0);
    }

    private int freeBytes() {
        int freeBytes = link.faults().maxBufferedBytes(CAPACITY_BYTES) - bufferedBytes;
        return chunks.isEmpty() ? Math.max(freeBytes, link.faults().maxChunkBytes()) : freeBytes;
    }

    /** Returns whether the last write stopped because the sink's socket buffer was full. */
    boolean isBlocked() {
        return isBlocked;
    }

    /** Returns whether the end of the stream has been forwarded, or was reached after the sink had closed. */
    boolean isFinished() {
        return isFinished;
    }

    boolean isSourceOpen() {
        return !hasSourceEnded;
    }

    /** Reads as many bytes as fit, using {@code scratch} as a temporary buffer. */
    void readFrom(SocketChannel source, ByteBuffer scratch, long nowNanos) throws IOException {
        scratch.clear();
        if (!isSinkClosed) {
            scratch.limit(Math.min(scratch.capacity(), freeBytes()));
        }
        int read = source.read(scratch);
        if (read < 0) {
            endStream(EndKind.CLOSED, nowNanos);
            return;
        }
        scratch.flip();
        if (!isSinkClosed) {
            link.trafficCounters().countRead(read);
            while (scratch.hasRemaining()) {
                addChunk(scratch, Math.min(scratch.remaining(), link.faults().maxChunkBytes()), nowNanos);
            }
        }
    }

    private void addChunk(ByteBuffer from, int size, long nowNanos) {
        byte[] bytes = new byte[size];
        from.get(bytes);
        ChunkDecision decision = link.faults().onChunkArrived(nowNanos, lastDueNanos, size);
        if (decision.flippedBit() >= 0) {
            bytes[decision.flippedBit() / 8] ^= (byte) (1 << decision.flippedBit() % 8);
            link.trafficCounters().countFlippedBit();
        }
        append(new Chunk(ByteBuffer.wrap(bytes), decision.dueNanos()));
    }

    private void append(Chunk chunk) {
        lastDueNanos = chunk.dueNanos;
        chunks.add(chunk);
        bufferedBytes += chunk.size + CHUNK_OVERHEAD_BYTES;
    }

    /**
     * Queues the end of the stream behind the buffered bytes. A reset overrides an earlier close; any other repeated
     * call has no effect.
     */
    void endStream(EndKind kind, long nowNanos) {
        if (isSinkClosed) {
            hasSourceEnded = true;
            isFinished = true;
        } else if (!hasSourceEnded) {
            hasSourceEnded = true;
            endKind = kind;
            append(new Chunk(
                    ByteBuffer.allocate(0),
                    link.faults().onChunkArrived(nowNanos, lastDueNanos, 0).dueNanos()));
        } else if (kind == EndKind.RESET) {
            endKind = EndKind.RESET;
            if (isFinished) {
                isFinished = false;
                append(new Chunk(ByteBuffer.allocate(0), nowNanos));
            }
        }
    }

    /** Discards the buffered bytes and all further input, because the sink has closed. */
    void onSinkClosed() {
        isSinkClosed = true;
        isBlocked = false;
        chunks.clear();
        bufferedBytes = 0;
        isFinished = hasSourceEnded;
    }

    /** Writes the chunks that the link's faults allow at {@code nowNanos}. */
    WriteResult writeTo(SocketChannel sink, long nowNanos) throws IOException {
        while (!chunks.isEmpty() && isReadyToWrite(chunks.element(), nowNanos)) {
            Chunk chunk = chunks.element();
            if (chunk.size > 0) {
                link.trafficCounters().countWritten(sink.write(chunk.bytes));
                isBlocked = chunk.bytes.hasRemaining();
                if (isBlocked) {
                    return WriteResult.BLOCKED;
                }
            }
            chunks.remove();
            bufferedBytes -= chunk.size + CHUNK_OVERHEAD_BYTES;
        }
        isBlocked = false;
        if (hasSourceEnded && chunks.isEmpty() && !isFinished) {
            isFinished = true;
            return endKind == EndKind.RESET ? WriteResult.RESET : WriteResult.CLOSED;
        }
        return WriteResult.WRITTEN;
    }

    private boolean isReadyToWrite(Chunk chunk, long nowNanos) {
        StreamFaults faults = link.faults();
        if (faults.isCut() || chunk.dueNanos - nowNanos > 0) {
            return false;
        }
        if (chunk.reservationVersion != faults.stateVersion()) {
            chunk.reservationVersion = faults.stateVersion();
            chunk.transmittedNanos = faults.reserveBandwidth(chunk.dueNanos, chunk.size);
        }
        return chunk.transmittedNanos - nowNanos <= 0;
    }

    /**
     * Returns the time until the next chunk is due, or {@link Long#MAX_VALUE} if there is none or it waits for
     * something other than time.
     */
    long nanosUntilNextWrite(long nowNanos) {
        if (chunks.isEmpty() || isBlocked || link.faults().isCut()) {
            return Long.MAX_VALUE;
        }
        Chunk next = chunks.element();
        boolean hasReservation = next.reservationVersion == link.faults().stateVersion();
        return Math.max(0, (hasReservation ? next.transmittedNanos : next.dueNanos) - nowNanos);
    }

    @Override
    public String toString() {
        return link + " holds " + bufferedBytes
                + (isFinished ? ", done" : hasSourceEnded ? ", ending" : isBlocked ? ", blocked" : "");
    }
}
