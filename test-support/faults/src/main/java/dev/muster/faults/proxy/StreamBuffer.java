package dev.muster.faults.proxy;

import dev.muster.faults.proxy.StreamFaults.ChunkDecision;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * One direction of one connection: what was read at one leg and is not yet written to the other, at most
 * {@link #CAPACITY_BYTES} bytes. While there is no room it does not read, so that the window of the sender fills, as it would if
 * nobody acknowledged. Not thread safe: the thread of the proxy owns it.
 */
final class StreamBuffer {
    /** The most bytes that wait, with what keeping them costs. */
    static final int CAPACITY_BYTES = 256 * 1024;
    /** What a chunk costs beside its bytes; counted, so that many tiny ones are bounded, too. */
    private static final int CHUNK_OVERHEAD_BYTES = 64;

    /** What ends a stream. */
    enum EndKind {
        /** The sender will send no more; the other direction goes on. */
        CLOSED,
        /** The sender is gone: the receiver sees a reset. */
        RESET
    }

    /** What {@link #writeTo} came to. */
    enum WriteResult {
        /** Nothing more is to be written now. */
        WRITTEN,
        /** The sink takes no more now. */
        BLOCKED,
        /** All has been written, and the sender will send no more. */
        CLOSED,
        /** All has been written, and the sender is gone. */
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

    /** Whether bytes of the source are of use: it may send more, and there is room. */
    boolean canAcceptBytes() {
        return !hasSourceEnded && (isSinkClosed || freeBytes() > 0);
    }

    private int freeBytes() {
        int freeBytes = link.faults().maxBufferedBytes(CAPACITY_BYTES) - bufferedBytes;
        return chunks.isEmpty() ? Math.max(freeBytes, link.faults().maxChunkBytes()) : freeBytes;
    }

    /** Whether the sink takes no more now. */
    boolean isBlocked() {
        return isBlocked;
    }

    /** Whether the end of the stream has been passed on, or has nobody to be passed on to. */
    boolean isFinished() {
        return isFinished;
    }

    /** Whether the source has not ended. */
    boolean isSourceOpen() {
        return !hasSourceEnded;
    }

    /** Reads what there is room for; {@code scratch} is used meanwhile. */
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

    /** The source has ended; a reset after a close counts, a second end of a kind does not. */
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

    /** Nobody takes the bytes any more: those that wait, and all that follow, are thrown away. */
    void onSinkClosed() {
        isSinkClosed = true;
        isBlocked = false;
        chunks.clear();
        bufferedBytes = 0;
        isFinished = hasSourceEnded;
    }

    /** Writes what may go on now. */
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

    /** How long from {@code nowNanos} until time alone lets something go on; {@link Long#MAX_VALUE} = never. */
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
