package dev.muster.sharding.cluster.transport;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.wire.Pure;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles a large message from its chunks. A stream sends only one chunked message at a time. If a chunk does not
 * continue the previous one, the whole message is discarded.
 *
 * <p>Not thread safe; it is confined to an inbound stream.
 */
@Pure
final class ChunkAssembler {
    private static final byte[] EMPTY = new byte[0];

    private byte[] bytes = EMPTY;
    private int size;

    /** Returns the complete message if this was its last chunk, and otherwise null. */
    @Nullable
    Cbor addChunk(MessageChunk chunk) {
        if (chunk.offset() == 0) {
            reset();
        }
        if (chunk.offset() != size) {
            reset();
            return null;
        }
        append(chunk);
        if (!chunk.isLast()) {
            return null;
        }
        Cbor message = new Cbor(bytes.length == size ? bytes : Arrays.copyOf(bytes, size));
        reset();
        return message;
    }

    /** Discards the partially received message. */
    private void reset() {
        bytes = EMPTY;
        size = 0;
    }

    int bufferedBytes() {
        return size;
    }

    /** Grows the buffer according to the bytes received, not the total size that the sender claims. */
    private void append(MessageChunk chunk) {
        if (chunk.endOffset() > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.min(chunk.totalBytes(), Math.max(chunk.endOffset(), 2 * bytes.length)));
        }
        System.arraycopy(chunk.bytes().bytes(), 0, bytes, size, chunk.bytes().size());
        size = chunk.endOffset();
    }
}
