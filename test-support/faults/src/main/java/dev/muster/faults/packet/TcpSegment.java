package dev.muster.faults.packet;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The header fields of a TCP segment (RFC 9293, section 3.1).
 *
 * @param from the sender's address and port, as packed by {@link #endpoint}
 * @param to the receiver's address and port
 * @param sequence the sequence number of the first byte
 * @param acknowledgement the next sequence number that the sender expects; valid only if {@link #isAck}
 * @param flags the TCP flags, as on the wire
 * @param payloadBytes the length of the payload
 */
record TcpSegment(long from, long to, int sequence, int acknowledgement, int flags, int payloadBytes) {
    private static final int HEADER_BYTES = 20;
    private static final int FIN = 1;
    private static final int SYN = 2;
    private static final int RST = 4;
    private static final int ACK = 16;
    private static final int URG = 32;
    private static final int TIME_TO_LIVE = 64;

    /** Returns empty if the packet is not TCP or is a fragment. */
    static Optional<TcpSegment> parse(Ipv4Packet packet) {
        int offset = packet.headerBytes();
        if (!packet.isTcp() || packet.isFragment() || packet.length() < offset + HEADER_BYTES) {
            return Optional.empty();
        }
        return Optional.of(new TcpSegment(
                endpoint(packet.sourceAddress(), packet.shortAt(offset)),
                endpoint(packet.destinationAddress(), packet.shortAt(offset + 2)),
                packet.intAt(offset + 4),
                packet.intAt(offset + 8),
                packet.byteAt(offset + 13),
                Math.max(0, packet.length() - offset - (packet.byteAt(offset + 12) >>> 4) * 4)));
    }

    static long endpoint(int address, int port) {
        return (long) address << 16 | port;
    }

    /** Creates an RST segment addressed to {@code to}. */
    static TcpSegment reset(long from, long to, int sequence, int acknowledgement) {
        return new TcpSegment(from, to, sequence, acknowledgement, RST | ACK, 0);
    }

    /** Returns the sequence number that follows this segment. SYN and FIN each count as one byte. */
    int nextSequence() {
        return sequence + payloadBytes + (hasFlag(SYN) ? 1 : 0) + (hasFlag(FIN) ? 1 : 0);
    }

    boolean isAck() {
        return hasFlag(ACK);
    }

    boolean isReset() {
        return hasFlag(RST);
    }

    boolean isFin() {
        return hasFlag(FIN);
    }

    /** Returns whether this segment requests a new connection. */
    boolean isInitialSyn() {
        return hasFlag(SYN) && !hasFlag(ACK);
    }

    /**
     * Returns whether this segment only acknowledges: it has no payload and no FIN, RST or URG flag. Window updates and
     * SYN-ACKs qualify.
     */
    boolean isBareAck() {
        return hasFlag(ACK) && payloadBytes == 0 && (flags & (FIN | RST | URG)) == 0;
    }

    private boolean hasFlag(int flag) {
        return (flags & flag) != 0;
    }

    /** Builds an IPv4 packet with this header, valid checksums and no payload. */
    Ipv4Packet toPacket() {
        ByteBuffer packet = ByteBuffer.allocate(2 * HEADER_BYTES);
        packet.put((byte) 0x45)
                .put((byte) 0)
                .putShort((short) (2 * HEADER_BYTES))
                .putInt(0x4000);
        packet.put((byte) TIME_TO_LIVE).put((byte) 6).putShort((short) 0);
        packet.putInt((int) (from >> 16)).putInt((int) (to >> 16));
        packet.putShort((short) from).putShort((short) to).putInt(sequence).putInt(acknowledgement);
        packet.put((byte) ((HEADER_BYTES / 4) << 4)).put((byte) flags).putShort((short) 0);
        byte[] bytes = packet.array();
        packet.putShort(10, (short) InternetChecksum.compute(bytes, 0, HEADER_BYTES));
        packet.putShort(HEADER_BYTES + 16, (short) InternetChecksum.computeTcp(bytes, HEADER_BYTES, bytes.length));
        return Ipv4Packet.parse(bytes).orElseThrow();
    }
}
