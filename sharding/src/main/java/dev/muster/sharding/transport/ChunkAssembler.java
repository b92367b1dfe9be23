package dev.muster.sharding.transport;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.codec.Cbor;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Puts the pieces of large messages together: of one at a time, as a stream sends them. When the network has lost anything between two pieces,
 * the message that they belong to is lost as a whole.
 *
 * <p>Not thread safe: an inbound stream owns it.
 */
@Pure
final class ChunkAssembler {
    private static final byte[] EMPTY = new byte[0];

    private byte[] bytes = EMPTY;
    private int size;

    /** A piece has arrived; returns the message when it was the last one, otherwise null. */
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

    /** Something was lost: what has begun to arrive does not become whole. */
    void reset() {
        bytes = EMPTY;
        size = 0;
    }

    /** How many bytes wait for more. */
    int bufferedBytes() {
        return size;
    }

    /** Takes memory for what has arrived, not for what a sender says will come. */
    private void append(MessageChunk chunk) {
        if (chunk.endOffset() > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.min(chunk.totalBytes(), Math.max(chunk.endOffset(), 2 * bytes.length)));
        }
        System.arraycopy(chunk.bytes().bytes(), 0, bytes, size, chunk.bytes().size());
        size = chunk.endOffset();
    }
}
