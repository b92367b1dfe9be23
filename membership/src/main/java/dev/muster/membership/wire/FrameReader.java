package dev.muster.membership.wire;

import dev.muster.membership.NodeId;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * Reads what {@link FrameWriter} wrote, from bytes that anyone may have sent. Every length and count is checked
 * against a bound of the caller's and against what is left of the frame before memory is allocated for it. Each
 * method throws {@link MalformedFrameException} when the bytes do not fit. Not thread safe.
 */
@Pure
public final class FrameReader {
    private static final int MAX_VARINT_SHIFT = 63;
    private static final int MAX_HOST_BYTES = 255;
    private static final int MAX_PORT = 65_535;

    private final byte[] frame;
    private final int version;
    private int position;

    /** Opens {@code frame}, whose version must be between 1 and {@code maxVersion}. Does not copy it. */
    public FrameReader(byte[] frame, int maxVersion) {
        this.frame = frame;
        this.version = readByte();
        if (version < 1 || version > maxVersion) {
            throw new MalformedFrameException("version must be between 1 and " + maxVersion + ", was " + version);
        }
    }

    /** The version of the frame. */
    public int version() {
        return version;
    }

    /** A number of up to 64 bits. */
    public long readVarint() {
        long value = 0;
        for (int shift = 0; shift <= MAX_VARINT_SHIFT; shift += 7) {
            int next = readByte();
            value |= (long) (next & 0x7F) << shift;
            if ((next & 0x80) == 0) {
                if (shift == MAX_VARINT_SHIFT && next > 1) {
                    throw new MalformedFrameException("number does not fit 64 bits");
                }
                return value;
            }
        }
        throw new MalformedFrameException("number is longer than 10 bytes");
    }

    /** A number from 0 to {@code max}. */
    public long readVarintAtMost(long max) {
        long value = readVarint();
        if (value < 0 || value > max) {
            throw new MalformedFrameException(
                    "number must be between 0 and " + max + ", was " + Long.toUnsignedString(value));
        }
        return value;
    }

    /** A signed number. */
    public long readZigzag() {
        long value = readVarint();
        return (value >>> 1) ^ -(value & 1);
    }

    /** Eight bytes, big endian. */
    public long readFixed64() {
        requireRemaining(Long.BYTES);
        long value = 0;
        for (int index = 0; index < Long.BYTES; index++) {
            value = value << 8 | readByte();
        }
        return value;
    }

    /**
     * How many elements follow, at most {@code maxCount}, where each takes at least {@code minBytesPerEntry} bytes (1 or more):
     * a count that the rest of the frame cannot hold is refused before a collection is sized by it.
     */
    public int readCount(int maxCount, int minBytesPerEntry) {
        if (minBytesPerEntry < 1) {
            throw new IllegalArgumentException("minBytesPerEntry must be at least 1, was " + minBytesPerEntry);
        }
        int count = (int) readVarintAtMost(maxCount);
        if (count > remaining() / minBytesPerEntry) {
            throw new MalformedFrameException(
                    "count " + count + " does not fit the " + remaining() + " bytes that are left");
        }
        return count;
    }

    /** A {@link #readCount}, and so many entries. */
    public <E> List<E> readList(int maxCount, int minBytesPerEntry, Function<FrameReader, E> entryReader) {
        int count = readCount(maxCount, minBytesPerEntry);
        List<E> entries = new ArrayList<>(count);
        for (int index = 0; index < count; index++) {
            entries.add(entryReader.apply(this));
        }
        return entries;
    }

    /** One of {@code choices}, by its place among them from 1. */
    public <E> E readOneOf(List<E> choices) {
        int code = (int) readVarintAtMost(choices.size());
        if (code == 0) {
            throw new MalformedFrameException("code must be between 1 and " + choices.size() + ", was 0");
        }
        return choices.get(code - 1);
    }

    /** Bytes, at most {@code maxBytes} of them. */
    public byte[] readBytes(int maxBytes) {
        int length = (int) readVarintAtMost(maxBytes);
        requireRemaining(length);
        position += length;
        return Arrays.copyOfRange(frame, position - length, position);
    }

    /** Text of at most {@code maxBytes} bytes of valid UTF-8. */
    public String readString(int maxBytes) {
        int length = (int) readVarintAtMost(maxBytes);
        requireRemaining(length);
        if (isAscii(position, length)) {
            position += length;
            return new String(frame, position - length, length, StandardCharsets.ISO_8859_1);
        }
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(frame, position, length))
                    .toString();
            position += length;
            return text;
        } catch (CharacterCodingException malformed) {
            throw new MalformedFrameException("text is not valid UTF-8");
        }
    }

    /**
     * Opens a part of known length, of at most {@code maxBytes} bytes, and returns its end for {@link #endSection}: what a
     * newer writer appended to the part is skipped there.
     */
    public int beginSection(int maxBytes) {
        int length = (int) readVarintAtMost(maxBytes);
        requireRemaining(length);
        return position + length;
    }

    /** Whether a part has more fields than those that were read. */
    public boolean hasMoreInSection(int sectionEnd) {
        return position < sectionEnd;
    }

    /** Moves to the end of a part, which the fields that were read must not have passed. */
    public void endSection(int sectionEnd) {
        if (position > sectionEnd) {
            throw new MalformedFrameException("a section is " + (position - sectionEnd) + " bytes too short");
        }
        position = sectionEnd;
    }

    /** A node, whose host takes at most 255 bytes. */
    public NodeId readNode() {
        String host = readString(MAX_HOST_BYTES);
        int port = (int) readVarintAtMost(MAX_PORT);
        if (host.isBlank() || port < 1) {
            throw new MalformedFrameException("a node must have a host and a port");
        }
        return new NodeId(host, port, readFixed64());
    }

    /** How many bytes are left. */
    public int remaining() {
        return frame.length - position;
    }

    /** Checks that nothing is left: for frames whose format leaves no room for later fields. */
    public void expectEnd() {
        if (remaining() > 0) {
            throw new MalformedFrameException(remaining() + " bytes too many");
        }
    }

    private boolean isAscii(int from, int length) {
        for (int index = from; index < from + length; index++) {
            if (frame[index] < 0) {
                return false;
            }
        }
        return true;
    }

    private void requireRemaining(int bytes) {
        if (bytes > remaining()) {
            throw new MalformedFrameException("frame ends " + (bytes - remaining()) + " bytes too early");
        }
    }

    private int readByte() {
        requireRemaining(1);
        return frame[position++] & 0xFF;
    }
}
