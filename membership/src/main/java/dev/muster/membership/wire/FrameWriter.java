package dev.muster.membership.wire;

import dev.muster.membership.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Builds a frame: a version byte followed by untagged fields, which {@link FrameReader} must read in the same order.
 * Integers are variable-length (LEB128, as in Protocol Buffers), and strings are length-prefixed UTF-8. Not thread
 * safe.
 */
@Pure
public final class FrameWriter {
    private static final int INITIAL_CAPACITY = 64;

    private static final int MAX_VERSION = 255;

    private byte[] buffer;
    private int size;

    /** Starts a frame with the given format version, from 1 to 255. */
    public FrameWriter(int version) {
        this(version, INITIAL_CAPACITY);
    }

    /** Starts a frame that is expected to have at most {@code capacity} bytes. It can still grow beyond that. */
    public FrameWriter(int version, int capacity) {
        this.buffer = new byte[capacity];
        if (version < 1 || version > MAX_VERSION) {
            throw new IllegalArgumentException("version must be between 1 and 255, was " + version);
        }
        writeByte(version);
    }

    private FrameWriter(byte[] start, int spareBytes) {
        this.buffer = Arrays.copyOf(start, start.length + spareBytes);
        this.size = start.length;
    }

    /** Continues a copy of a frame. */
    public static FrameWriter continuing(byte[] frame) {
        return new FrameWriter(frame, INITIAL_CAPACITY);
    }

    /** Starts the content of an {@link Extension}, which has no version byte. */
    static FrameWriter withoutVersion() {
        return new FrameWriter(new byte[0], INITIAL_CAPACITY);
    }

    /**
     * Writes an unsigned integer, using 1 byte for values below 128 and at most 10 bytes. A negative value is written
     * as an unsigned 64-bit number.
     */
    public FrameWriter writeVarint(long value) {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            writeByte((int) (rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        writeByte((int) rest);
        return this;
    }

    /** Writes a signed integer in zigzag encoding, which is short for values near zero. */
    public FrameWriter writeZigzag(long value) {
        return writeVarint((value << 1) ^ (value >> 63));
    }

    /** Writes eight bytes in big-endian order. Use this for values that use all 64 bits, such as uids and hashes. */
    public FrameWriter writeFixed64(long value) {
        for (int shift = 56; shift >= 0; shift -= 8) {
            writeByte((int) (value >>> shift));
        }
        return this;
    }

    /** Writes the length of the array, followed by its content. */
    public FrameWriter writeBytes(byte[] value) {
        writeVarint(value.length);
        ensureCapacity(value.length);
        System.arraycopy(value, 0, buffer, size, value.length);
        size += value.length;
        return this;
    }

    /** Writes the length in bytes, followed by the UTF-8 encoding. */
    public FrameWriter writeString(String value) {
        for (int index = 0; index < value.length(); index++) {
            if (value.charAt(index) >= 0x80) {
                return writeBytes(value.getBytes(StandardCharsets.UTF_8));
            }
        }
        writeVarint(value.length());
        ensureCapacity(value.length());
        for (int index = 0; index < value.length(); index++) {
            buffer[size++] = (byte) value.charAt(index);
        }
        return this;
    }

    /** Writes the host, port and uid of a node. */
    public FrameWriter writeNode(NodeId node) {
        return writeString(node.host()).writeVarint(node.port()).writeFixed64(node.uid());
    }

    /** Returns the number of bytes written so far. */
    public int size() {
        return size;
    }

    /** Returns a copy of the bytes written so far. */
    public byte[] toBytes() {
        return Arrays.copyOf(buffer, size);
    }

    /** Ends the frame and returns it. A large last field fills the buffer exactly, which then needs no copy. */
    public byte[] finish() {
        return size == buffer.length ? buffer : toBytes();
    }

    private void writeByte(int value) {
        ensureCapacity(1);
        buffer[size++] = (byte) value;
    }

    private void ensureCapacity(int additionalBytes) {
        if (buffer.length - size < additionalBytes) {
            buffer = Arrays.copyOf(buffer, Math.max(Math.addExact(size, additionalBytes), buffer.length * 2));
        }
    }
}
