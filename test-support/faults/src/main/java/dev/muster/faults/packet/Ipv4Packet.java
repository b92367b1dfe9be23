package dev.muster.faults.packet;

import dev.muster.faults.link.Chance;
import java.nio.ByteBuffer;
import java.util.Optional;

/** An IPv4 packet (RFC 791). It is immutable as long as the array that backs it is not modified. */
public final class Ipv4Packet {
    private static final int MIN_HEADER_BYTES = 20;
    private static final int FRAGMENT_OFFSET_MASK = 0x1FFF;
    private static final int TCP = 6;
    private static final int UDP = 17;

    private final byte[] bytes;
    private final int headerBytes;

    private Ipv4Packet(byte[] bytes, int headerBytes) {
        this.bytes = bytes;
        this.headerBytes = headerBytes;
    }

    /** Wraps the bytes without copying them, or returns empty if they are not exactly one IPv4 packet. */
    public static Optional<Ipv4Packet> parse(byte[] bytes) {
        if (bytes.length < MIN_HEADER_BYTES || bytes[0] >>> 4 != 4) {
            return Optional.empty();
        }
        int headerBytes = (bytes[0] & 0xF) * 4;
        int length = (bytes[2] & 0xFF) << 8 | (bytes[3] & 0xFF);
        boolean isWellFormed = headerBytes >= MIN_HEADER_BYTES && headerBytes <= length && length == bytes.length;
        return isWellFormed ? Optional.of(new Ipv4Packet(bytes, headerBytes)) : Optional.empty();
    }

    /** Returns the total length in bytes, including the header. */
    public int length() {
        return bytes.length;
    }

    public void writeTo(ByteBuffer target) {
        target.put(bytes);
    }

    public int sourceAddress() {
        return intAt(12);
    }

    public int destinationAddress() {
        return intAt(16);
    }

    boolean isTcp() {
        return protocol() == TCP;
    }

    boolean isFragment() {
        return (shortAt(6) & ~0x4000) != 0;
    }

    int headerBytes() {
        return headerBytes;
    }

    int byteAt(int index) {
        return bytes[index] & 0xFF;
    }

    int shortAt(int index) {
        return byteAt(index) << 8 | byteAt(index + 1);
    }

    int intAt(int index) {
        return shortAt(index) << 16 | shortAt(index + 2);
    }

    private int protocol() {
        return byteAt(9);
    }

    /**
     * Returns a copy with one random payload bit flipped and the checksums unchanged, like a hardware fault that the
     * link layer does not detect. If there is no payload, a bit of the transport header is flipped instead, but never
     * one of the ports. The TCP checksum detects every single-bit error, and so does the UDP checksum if it is in use.
     */
    Ipv4Packet withFlippedBit(long randomBits) {
        int payloadStart = payloadOffset();
        int firstCandidateByte = payloadStart < bytes.length ? payloadStart : Math.min(headerBytes + 4, bytes.length);
        if (firstCandidateByte == bytes.length) {
            return this;
        }
        int bit = (int) Chance.below(randomBits, (bytes.length - firstCandidateByte) * 8L);
        byte[] changed = bytes.clone();
        changed[firstCandidateByte + bit / 8] ^= (byte) (1 << bit % 8);
        return new Ipv4Packet(changed, headerBytes);
    }

    private int payloadOffset() {
        boolean hasTransportHeader = (shortAt(6) & FRAGMENT_OFFSET_MASK) == 0;
        if (!hasTransportHeader) {
            return headerBytes;
        }
        if (protocol() == TCP && headerBytes + 12 < bytes.length) {
            return headerBytes + (byteAt(headerBytes + 12) >>> 4) * 4;
        }
        return protocol() == UDP ? headerBytes + 8 : headerBytes;
    }
}
