package dev.muster.sharding.cluster.transport;

import dev.muster.entityapi.codec.Cbor;
import java.util.Arrays;

/**
 * A part of a message that is too large for one batch.
 *
 * @param offset the position of this chunk in the message, in bytes
 * @param totalBytes the size of the whole message
 */
public record MessageChunk(int offset, int totalBytes, Cbor bytes) {
    /** Half a batch, which leaves room for other messages beside a chunk. */
    static final int MAX_BYTES = OutboundStream.MAX_BATCH_BYTES / 2;

    /** Returns the chunk of {@code message} that starts at {@code offset}. */
    static MessageChunk of(Cbor message, int offset) {
        int size = Math.min(MAX_BYTES, message.size() - offset);
        return new MessageChunk(
                offset, message.size(), new Cbor(Arrays.copyOfRange(message.bytes(), offset, offset + size)));
    }

    int endOffset() {
        return offset + bytes.size();
    }

    boolean isLast() {
        return endOffset() == totalBytes;
    }
}
