package dev.muster.membership.wire;

import dev.muster.membership.NodeId;

/**
 * A frame or a part of one, with the header that {@link DatagramLane} needs on both paths. The arrays must not be modified.
 *
 * @param toUid the node whose link the numbers belong to; Artery may deliver the packet to a later node at its address
 * @param sequence the number of the frame, counted from 1 for each receiver
 * @param acknowledged the highest sequence that the sender has received on either path
 * @param acknowledgedDatagram the highest sequence that the sender has received in datagrams
 * @param needsAnswer whether the receiver must send a packet back soon
 * @param isOverdue whether the sender has waited too long for an answer
 * @param key the key with which datagrams to the sender must be signed; empty in a datagram, or if the sender receives none
 * @param payload empty if the packet is only an answer
 */
@Pure
@SuppressWarnings("ArrayRecordComponent") // Packets are never compared.
public record LanePacket(
        NodeId from,
        long toUid,
        long sequence,
        long acknowledged,
        long acknowledgedDatagram,
        boolean needsAnswer,
        boolean isOverdue,
        byte[] key,
        int part,
        int partCount,
        byte[] payload) {
    static final int KEY_BYTES = 32;

    /** A frame that needs more datagrams than this travels over Artery. */
    static final int MAX_PARTS = 32;

    private static final int VERSION = 1;

    byte[] encode() {
        return new FrameWriter(VERSION, payload.length + 128)
                .writeNode(from)
                .writeFixed64(toUid)
                .writeVarint(sequence)
                .writeVarint(acknowledged)
                .writeVarint(acknowledgedDatagram)
                .writeVarint((needsAnswer ? 1 : 0) | (isOverdue ? 2 : 0))
                .writeBytes(key)
                .writeVarint(part)
                .writeVarint(partCount)
                .writeBytes(payload)
                .toBytes();
    }

    /** Decodes a packet, or throws {@link MalformedFrameException}. */
    public static LanePacket decode(byte[] bytes) {
        FrameReader frame = FrameReader.ofVersion(bytes, VERSION);
        NodeId from = frame.readNode();
        long toUid = frame.readFixed64();
        long sequence = frame.readVarintAtMost(Long.MAX_VALUE);
        long acknowledged = frame.readVarintAtMost(Long.MAX_VALUE);
        long acknowledgedDatagram = frame.readVarintAtMost(Long.MAX_VALUE);
        long flags = frame.readVarintAtMost(3);
        byte[] key = frame.readBytes(KEY_BYTES);
        int part = (int) frame.readVarintAtMost(MAX_PARTS);
        int partCount = (int) frame.readVarintAtMost(MAX_PARTS);
        byte[] payload = frame.readBytes(ControlFrame.MAX_BYTES);
        frame.expectEnd();
        if (part >= partCount) {
            throw new MalformedFrameException("part must be below " + partCount + ", was " + part);
        }
        return new LanePacket(
                from,
                toUid,
                sequence,
                acknowledged,
                acknowledgedDatagram,
                (flags & 1) != 0,
                (flags & 2) != 0,
                key,
                part,
                partCount,
                payload);
    }
}
