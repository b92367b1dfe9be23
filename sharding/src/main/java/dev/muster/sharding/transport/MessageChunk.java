package dev.muster.sharding.transport;

import dev.muster.sharding.codec.Cbor;
import java.util.Arrays;

/**
 * A part of a message that is too large to travel at once.
 *
 * @param offset how many bytes of the message are in front of it
 * @param totalBytes how many bytes the message has
 */
public record MessageChunk(int offset, int totalBytes, Cbor bytes) {
    /** How many bytes a piece has at most: half a batch, so that others find room beside it. */
    static final int MAX_BYTES = OutboundStream.MAX_BATCH_BYTES / 2;

    /** The piece of {@code message} that begins at {@code offset}. */
    static MessageChunk of(Cbor message, int offset) {
        int size = Math.min(MAX_BYTES, message.size() - offset);
        return new MessageChunk(
                offset, message.size(), new Cbor(Arrays.copyOfRange(message.bytes(), offset, offset + size)));
    }

    /** Where it ends in the message. */
    int endOffset() {
        return offset + bytes.size();
    }

    boolean isLast() {
        return endOffset() == totalBytes;
    }
}
