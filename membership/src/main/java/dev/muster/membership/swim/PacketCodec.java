package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.MemberTable.SplitMix64;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Encodes and decodes SWIM packets.
 *
 * <p>A frame contains the format version, a hash of the cluster name, the {@link Extensions}, the sender and its
 * incarnation, the gossip, and the message. All lengths and counts are validated before memory is allocated.
 *
 * <p>A member state is merged field by field, which no node can do for a field that it does not know. It therefore grows
 * through its {@link Metadata}, which gossip carries unchanged.
 *
 * <p>Immutable and thread safe.
 */
@Pure
public final class PacketCodec {
    /** Larger frames are rejected without being parsed. */
    public static final int MAX_FRAME_BYTES = 48 * 1024;
    /** The maximum number of member states in a packet's gossip, and in a {@link SwimMessage.BucketStates} message. */
    public static final int MAX_STATES_PER_LIST = 64;
    /** The number of buckets into which anti-entropy divides the member table. */
    public static final int BUCKETS = 256;

    private static final int VERSION = 2;

    private static final int MIN_STATE_BYTES = 14;
    /**
     * The highest incarnation that can be decoded. The state machine applies the lower limit
     * {@link Swim#MAX_INCARNATION}.
     */
    static final long MAX_INCARNATION = 1L << 62;

    private static final int CLUSTER_HASH_OFFSET = 1;

    private final long clusterHash;

    /** Creates a codec that accepts only frames of the cluster with the given name. */
    public PacketCodec(String clusterName) {
        this.clusterHash = hashClusterName(clusterName);
    }

    /**
     * Returns whether the frame has the hash of this cluster's name. Returns false if it is too short to contain one.
     */
    public boolean isFromSameCluster(byte[] frame) {
        if (frame.length < CLUSTER_HASH_OFFSET + Long.BYTES) {
            return false;
        }
        long frameHash = 0;
        for (int index = CLUSTER_HASH_OFFSET; index < CLUSTER_HASH_OFFSET + Long.BYTES; index++) {
            frameHash = frameHash << 8 | (frame[index] & 0xFF);
        }
        return frameHash == clusterHash;
    }

    public byte[] encode(Packet packet) {
        FrameWriter frame = new FrameWriter(VERSION).writeFixed64(clusterHash);
        Extensions.NONE.write(frame);
        frame.writeNode(packet.from());
        frame.writeVarint(packet.incarnation());
        writeStates(frame, packet.gossip());
        MessageCodec.write(frame, packet.message());
        return frame.toBytes();
    }

    /**
     * Decodes a frame that {@link #encode} produced.
     *
     * @throws MalformedFrameException if the frame is invalid, too large, or from another cluster
     */
    public Packet decode(byte[] bytes) {
        if (bytes.length > MAX_FRAME_BYTES) {
            throw new MalformedFrameException(
                    "frame must be at most " + MAX_FRAME_BYTES + " bytes, was " + bytes.length);
        }
        FrameReader frame = FrameReader.ofVersion(bytes, VERSION);
        if (frame.readFixed64() != clusterHash) {
            throw new MalformedFrameException("frame belongs to another cluster");
        }
        Extensions.read(frame, 0);
        NodeId from = frame.readNode();
        if (from.uid() == NodeId.ANY_RUN) {
            throw new MalformedFrameException("sender must have a nonzero uid");
        }
        long incarnation = frame.readVarintAtMost(MAX_INCARNATION);
        List<MemberState> gossip = readStates(frame);
        SwimMessage message = MessageCodec.read(frame);
        frame.expectEnd();
        return new Packet(from, incarnation, message, gossip);
    }

    static void writeStates(FrameWriter frame, List<MemberState> states) {
        frame.writeVarint(states.size());
        states.forEach(memberState -> writeState(frame, memberState));
    }

    static List<MemberState> readStates(FrameReader frame) {
        int count = frame.readCount(MAX_STATES_PER_LIST, MIN_STATE_BYTES);
        if (count == 0) {
            return List.of();
        }
        List<MemberState> states = new ArrayList<>(count);
        for (int index = 0; index < count; index++) {
            states.add(readState(frame));
        }
        return states;
    }

    static Optional<RecipientStatus> readRecipientStatus(FrameReader frame) {
        int status = (int) frame.readVarintAtMost(Status.maxCode() + 1);
        long incarnation = frame.readVarintAtMost(MAX_INCARNATION);
        return status == 0
                ? Optional.empty()
                : Optional.of(new RecipientStatus(Status.fromCode(status - 1), incarnation));
    }

    /** Returns an upper bound of the encoded size of a member state, in bytes. */
    static int maxEncodedSize(MemberState memberState) {
        int hostBytes = maxUtf8Length(memberState.node().host());
        return varintLength(hostBytes)
                + hostBytes
                + 3
                + 8
                + varintLength(memberState.startTimeMillis())
                + varintLength(memberState.incarnation())
                + 2
                + memberState.suspectingNodes().size() * 8
                + varintLength(memberState.metadata().version())
                + 2
                + memberState.metadata().size();
    }

    /** This is an upper bound, because it counts six bytes for a surrogate pair, which takes four. */
    private static int maxUtf8Length(String text) {
        int bytes = text.length();
        for (int index = 0; index < text.length(); index++) {
            if (text.charAt(index) >= 0x80) {
                bytes += text.charAt(index) < 0x800 ? 1 : 2;
            }
        }
        return bytes;
    }

    private static int varintLength(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    private static void writeState(FrameWriter frame, MemberState memberState) {
        List<Long> suspectingUids = memberState.suspectingNodes().uids();
        int flags = memberState.status().code() << 1 | (memberState.isLeaving() ? 1 : 0);
        frame.writeNode(memberState.node());
        frame.writeVarint(memberState.startTimeMillis())
                .writeVarint(memberState.incarnation())
                .writeVarint(flags)
                .writeVarint(suspectingUids.size());
        suspectingUids.forEach(frame::writeFixed64);
        frame.writeVarint(memberState.metadata().version())
                .writeBytes(memberState.metadata().bytes());
    }

    private static MemberState readState(FrameReader frame) {
        NodeId node = frame.readNode();
        long startTimeMillis = frame.readVarintAtMost(Long.MAX_VALUE);
        long incarnation = frame.readVarintAtMost(MAX_INCARNATION);
        int flags = (int) frame.readVarintAtMost(Status.maxCode() << 1 | 1);
        Status status = Status.fromCode(flags >> 1);
        long[] suspectingUids = new long[frame.readCount(SuspectingNodes.MAX_SIZE, Long.BYTES)];
        for (int index = 0; index < suspectingUids.length; index++) {
            suspectingUids[index] = frame.readFixed64();
        }
        boolean isSuspectOrUnreachable = status == Status.SUSPECT || status == Status.UNREACHABLE;
        if (node.uid() == NodeId.ANY_RUN || (suspectingUids.length > 0 && !isSuspectOrUnreachable)) {
            throw new MalformedFrameException(
                    "member state must have a nonzero uid, and may list suspecting nodes only if it is "
                            + "suspect or unreachable");
        }
        long version = frame.readVarintAtMost(Long.MAX_VALUE);
        byte[] metadataBytes = frame.readBytes(Metadata.MAX_BYTES);

        Metadata metadata =
                version == 0 && metadataBytes.length == 0 ? Metadata.EMPTY : new Metadata(version, metadataBytes);
        return new MemberState(
                node,
                startTimeMillis,
                incarnation,
                status,
                (flags & 1) == 1,
                SuspectingNodes.of(suspectingUids),
                metadata);
    }

    /** FNV-1a followed by a mixing step, so that similar names give unrelated hashes. */
    private static long hashClusterName(String clusterName) {
        long hash = 0xCBF29CE484222325L;
        for (byte next : clusterName.getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ (next & 0xFF)) * 0x100000001B3L;
        }
        return SplitMix64.mix(hash);
    }

    /** Encodes a message as a type code followed by its fields. */
    static final class MessageCodec {
        private static final int PING = 1;
        private static final int INDIRECT_PING = 2;
        private static final int ACK = 3;
        private static final int NACK = 4;
        private static final int NODE_REPLACED = 5;
        private static final int WITNESS_REQUEST = 6;
        private static final int GOSSIP = 7;
        private static final int BUCKET_CHECKSUMS = 8;
        private static final int BUCKET_STATES = 9;
        private static final int MAX_KIND = 127;

        private MessageCodec() {}

        static void write(FrameWriter frame, SwimMessage message) {
            if (message instanceof SwimMessage.Ping ping) {
                frame.writeVarint(PING).writeFixed64(ping.sequence()).writeNode(ping.target());
            } else if (message instanceof SwimMessage.IndirectPing ping) {
                frame.writeVarint(INDIRECT_PING).writeFixed64(ping.sequence()).writeNode(ping.target());
            } else if (message instanceof SwimMessage.Ack ack) {
                frame.writeVarint(ACK).writeFixed64(ack.sequence()).writeNode(ack.subject());
                frame.writeVarint(ack.recipientStatus()
                        .map(recipientStatus -> recipientStatus.status().code() + 1)
                        .orElse(0));
                frame.writeVarint(ack.recipientStatus()
                                .map(RecipientStatus::incarnation)
                                .orElse(0L))
                        .writeFixed64(ack.digest());
            } else if (message instanceof SwimMessage.Nack nack) {
                frame.writeVarint(NACK).writeFixed64(nack.sequence());
            } else if (message instanceof SwimMessage.NodeReplaced replaced) {
                frame.writeVarint(NODE_REPLACED)
                        .writeFixed64(replaced.sequence())
                        .writeNode(replaced.replacedNode());
            } else if (message instanceof SwimMessage.WitnessRequest request) {
                frame.writeVarint(WITNESS_REQUEST).writeNode(request.target());
                frame.writeVarint(request.incarnation());
            } else if (message instanceof SwimMessage.Gossip) {
                frame.writeVarint(GOSSIP);
            } else if (message instanceof SwimMessage.BucketChecksums checksums) {
                frame.writeVarint(BUCKET_CHECKSUMS)
                        .writeVarint(checksums.checksums().size());
                checksums.checksums().forEach(bucket -> frame.writeVarint(Integer.toUnsignedLong(bucket)));
            } else if (message instanceof SwimMessage.BucketStates bucketStates) {
                writeStates(frame.writeVarint(BUCKET_STATES), bucketStates.states());
                writeBucketIndexes(frame, bucketStates.requestedBuckets());
            } else {
                throw new AssertionError("unhandled " + message);
            }
        }

        static SwimMessage read(FrameReader frame) {
            int kind = (int) frame.readVarintAtMost(MAX_KIND);
            return switch (kind) {
                case PING -> new SwimMessage.Ping(frame.readFixed64(), frame.readNode());
                case INDIRECT_PING -> new SwimMessage.IndirectPing(frame.readFixed64(), frame.readNode());
                case ACK ->
                    new SwimMessage.Ack(
                            frame.readFixed64(), frame.readNode(), readRecipientStatus(frame), frame.readFixed64());
                case NACK -> new SwimMessage.Nack(frame.readFixed64());
                case NODE_REPLACED -> new SwimMessage.NodeReplaced(frame.readFixed64(), frame.readNode());
                case WITNESS_REQUEST ->
                    new SwimMessage.WitnessRequest(frame.readNode(), frame.readVarintAtMost(MAX_INCARNATION));
                case GOSSIP -> new SwimMessage.Gossip();
                case BUCKET_CHECKSUMS -> new SwimMessage.BucketChecksums(readChecksums(frame));
                case BUCKET_STATES -> new SwimMessage.BucketStates(readStates(frame), readBucketIndexes(frame));
                default -> throw new MalformedFrameException("unknown message type " + kind);
            };
        }

        private static List<Integer> readChecksums(FrameReader frame) {
            List<Integer> checksums = frame.readList(BUCKETS, 1, entry -> (int) entry.readVarintAtMost(0xFFFF_FFFFL));
            if (checksums.size() != BUCKETS) {
                throw new MalformedFrameException(
                        "checksum list must have " + BUCKETS + " buckets, had " + checksums.size());
            }
            return checksums;
        }

        private static void writeBucketIndexes(FrameWriter frame, List<Integer> buckets) {
            frame.writeVarint(buckets.size());
            buckets.forEach(frame::writeVarint);
        }

        private static List<Integer> readBucketIndexes(FrameReader frame) {
            return frame.readList(BUCKETS, 1, entry -> (int) entry.readVarintAtMost(BUCKETS - 1));
        }
    }
}
