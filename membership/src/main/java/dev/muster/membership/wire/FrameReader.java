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
 * Reads the fields that a {@link FrameWriter} wrote, treating the bytes as untrusted.
 *
 * <p>Before memory is allocated, every length and count is checked against a limit from the caller and against the
 * remaining size of the frame. All read methods throw {@link MalformedFrameException} for invalid input. Not thread
 * safe.
 */
@Pure
public final class FrameReader {
    private static final int MAX_VARINT_SHIFT = 63;
    private static final int MAX_HOST_BYTES = 255;
    private static final int MAX_PORT = 65_535;

    private final byte[] frame;
    private final int version;
    private int position;

    /** Opens a frame without copying it, and reads its version, which must be between 1 and {@code maxVersion}. */
    public FrameReader(byte[] frame, int maxVersion) {
        this.frame = frame;
        this.version = readByte();
        if (version < 1 || version > maxVersion) {
            throw new MalformedFrameException("version must be between 1 and " + maxVersion + ", was " + version);
        }
    }

    private FrameReader(byte[] content) {
        this.frame = content;
        this.version = 0;
    }

    /** Opens a frame that must have exactly this version, as all frames between nodes do. */
    public static FrameReader ofVersion(byte[] frame, int version) {
        int actual = frame.length == 0 ? 0 : frame[0] & 0xFF;
        if (actual != version) {
            throw new MalformedFrameException("version must be " + version + ", was " + actual);
        }
        return new FrameReader(frame, version);
    }

    /** Opens the content of an {@link Extension}, which has no version byte. */
    static FrameReader withoutVersion(byte[] content) {
        return new FrameReader(content);
    }

    /** Returns the format version of the frame. */
    public int version() {
        return version;
    }

    /** Reads an unsigned variable-length integer of up to 64 bits. */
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

    /** Reads a variable-length integer and checks that it is between 0 and {@code max}. */
    public long readVarintAtMost(long max) {
        long value = readVarint();
        if (value < 0 || value > max) {
            throw new MalformedFrameException(
                    "number must be between 0 and " + max + ", was " + Long.toUnsignedString(value));
        }
        return value;
    }

    /** Reads a signed, zigzag-encoded integer. */
    public long readZigzag() {
        long value = readVarint();
        return (value >>> 1) ^ -(value & 1);
    }

    /** Reads eight bytes as a big-endian integer. */
    public long readFixed64() {
        requireRemaining(Long.BYTES);
        long value = 0;
        for (int index = 0; index < Long.BYTES; index++) {
            value = value << 8 | readByte();
        }
        return value;
    }

    /**
     * Reads the number of entries that follow. A count above {@code maxCount}, or one that the rest of the frame is too
     * short for, is rejected, so the result is safe for sizing a collection.
     *
     * @param minBytesPerEntry the minimum encoded size of an entry, 1 or more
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

    /** Reads a count, validated as by {@link #readCount}, followed by that many entries. */
    public <E> List<E> readList(int maxCount, int minBytesPerEntry, Function<FrameReader, E> entryReader) {
        int count = readCount(maxCount, minBytesPerEntry);
        List<E> entries = new ArrayList<>(count);
        for (int index = 0; index < count; index++) {
            entries.add(entryReader.apply(this));
        }
        return entries;
    }

    /** Reads a 1-based index and returns that element of {@code choices}. */
    public <E> E readOneOf(List<E> choices) {
        int code = (int) readVarintAtMost(choices.size());
        if (code == 0) {
            throw new MalformedFrameException("code must be between 1 and " + choices.size() + ", was 0");
        }
        return choices.get(code - 1);
    }

    /** Reads a length-prefixed byte array of at most {@code maxBytes} bytes. */
    public byte[] readBytes(int maxBytes) {
        int length = (int) readVarintAtMost(maxBytes);
        requireRemaining(length);
        position += length;
        return Arrays.copyOfRange(frame, position - length, position);
    }

    /** Reads a length-prefixed string of at most {@code maxBytes} bytes, which must be valid UTF-8. */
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
     * Reads the length prefix of a section and returns the section's end offset. Pass the offset to
     * {@link #endSection}, which skips any fields that a newer writer appended.
     */
    public int beginSection(int maxBytes) {
        int length = (int) readVarintAtMost(maxBytes);
        requireRemaining(length);
        return position + length;
    }

    /** Skips to the end of a section, after checking that the fields read so far did not overrun it. */
    public void endSection(int sectionEnd) {
        if (position > sectionEnd) {
            throw new MalformedFrameException("a section is " + (position - sectionEnd) + " bytes too short");
        }
        position = sectionEnd;
    }

    /** Reads a node id: a host of at most 255 bytes, a port and a uid. */
    public NodeId readNode() {
        String host = readString(MAX_HOST_BYTES);
        int port = (int) readVarintAtMost(MAX_PORT);
        if (host.isBlank() || port < 1) {
            throw new MalformedFrameException("a node must have a host and a port");
        }
        return new NodeId(host, port, readFixed64());
    }

    /** Returns the number of unread bytes. */
    public int remaining() {
        return frame.length - position;
    }

    /** Checks that the whole frame has been read. Use this only for formats that do not allow appended fields. */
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
