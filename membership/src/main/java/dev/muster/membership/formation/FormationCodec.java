package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.formation.FormationMessage.RejectionReason;
import dev.muster.membership.wire.ClusterFrames;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.List;

/**
 * Encodes and decodes formation {@link Packet}s. After the header of {@link ClusterFrames}, a frame contains the sender,
 * the message kind and the attempt id, followed by the fields of that kind. No frame is longer than {@link #MAX_BYTES}.
 */
@Pure
public final class FormationCodec {
    /** The maximum frame size, which fits a rejection with the longest possible names. */
    public static final int MAX_BYTES = 1_024;

    private static final int VOTE_REQUEST = 1;
    private static final int VOTE = 2;
    private static final int REJECTION = 3;
    private static final int RELEASE = 4;
    private static final int INVITE = 5;
    private static final int CONFIRM = 6;
    private static final int ADDRESS_QUERY = 7;
    private static final int ADDRESS_REPLY = 8;
    private static final int EXIT_PROOF = 9;
    /** The rejection reasons in the order of their wire codes, which start at 1. */
    private static final List<RejectionReason> REJECTION_REASONS = List.of(
            RejectionReason.ALREADY_VOTED,
            RejectionReason.CLUSTER_EXISTS,
            RejectionReason.FORMER_MEMBER,
            RejectionReason.INITIAL_NODES_MISMATCH);

    private final ClusterFrames frames;

    /**
     * Creates a codec for the nodes of one cluster.
     *
     * @param clusterName 1 to 255 bytes of UTF-8; nodes with a different cluster name ignore these frames
     */
    public FormationCodec(String clusterName) {
        this.frames = new ClusterFrames(clusterName);
    }

    public byte[] encode(Packet packet) {
        FormationMessage message = packet.message();
        FrameWriter frame = frames.newWriter();
        frame.writeNode(packet.from());
        if (message instanceof FormationMessage.VoteRequest request) {
            writeHeader(frame, VOTE_REQUEST, request)
                    .writeVarint(request.ordinal())
                    .writeVarint(request.initialNodes());
        } else if (message instanceof FormationMessage.Vote vote) {
            writeHeader(frame, VOTE, vote).writeVarint(vote.maturity() == FormationMessage.Maturity.MATURE ? 1 : 0);
        } else if (message instanceof FormationMessage.Rejection rejection) {
            writeHeader(frame, REJECTION, rejection)
                    .writeVarint(REJECTION_REASONS.indexOf(rejection.reason()) + 1L)
                    .writeNode(rejection.relatedNode());
        } else if (message instanceof FormationMessage.Release release) {
            writeHeader(frame, RELEASE, release);
        } else if (message instanceof FormationMessage.Invite invite) {
            writeHeader(frame, INVITE, invite);
        } else if (message instanceof FormationMessage.Confirm confirm) {
            writeHeader(frame, CONFIRM, confirm);
        } else if (message instanceof FormationMessage.AddressQuery query) {
            writeHeader(frame, ADDRESS_QUERY, query).writeFixed64(query.sentNanos());
        } else if (message instanceof FormationMessage.AddressReply reply) {
            writeHeader(frame, ADDRESS_REPLY, reply)
                    .writeNode(reply.holder())
                    .writeVarint(reply.memberCount())
                    .writeFixed64(reply.queryNanos());
        } else if (message instanceof FormationMessage.ExitProof proof) {
            writeHeader(frame, EXIT_PROOF, proof).writeNode(proof.node());
        } else {
            throw new AssertionError("Unhandled message " + message);
        }
        return frame.toBytes();
    }

    /** Returns whether the frame header carries this cluster's name. The rest of the frame is not validated. */
    public boolean isFromSameCluster(byte[] bytes) {
        return frames.isFromSameCluster(bytes);
    }

    /**
     * Decodes a frame.
     *
     * @throws MalformedFrameException if the frame is invalid, comes from another cluster, or has a message kind that
     *     this version does not support
     */
    public Packet decode(byte[] bytes) {
        if (bytes.length > MAX_BYTES) {
            throw new MalformedFrameException("frame must be at most 1024 bytes, was " + bytes.length);
        }
        FrameReader frame = frames.newReader(bytes);
        NodeId from = frame.readNode();
        FormationMessage message = readMessage(frame);
        frame.expectEnd();
        return new Packet(from, message);
    }

    private static FormationMessage readMessage(FrameReader frame) {
        int kind = (int) frame.readVarintAtMost(EXIT_PROOF);
        long attempt = frame.readFixed64();
        if (attempt == 0) {
            throw new MalformedFrameException("attempt must not be 0");
        }
        return switch (kind) {
            case VOTE_REQUEST ->
                new FormationMessage.VoteRequest(attempt, (int) readVarintInRange(frame, 1, Integer.MAX_VALUE), (int)
                        readVarintInRange(frame, 1, FormationSettings.MOST_INITIAL_NODES));
            case VOTE ->
                new FormationMessage.Vote(
                        attempt,
                        frame.readVarintAtMost(1) == 1
                                ? FormationMessage.Maturity.MATURE
                                : FormationMessage.Maturity.YOUNG);
            case REJECTION ->
                new FormationMessage.Rejection(attempt, frame.readOneOf(REJECTION_REASONS), frame.readNode());
            case RELEASE -> new FormationMessage.Release(attempt);
            case INVITE -> new FormationMessage.Invite(attempt);
            case CONFIRM -> new FormationMessage.Confirm(attempt);
            case ADDRESS_QUERY -> new FormationMessage.AddressQuery(attempt, frame.readFixed64());
            case ADDRESS_REPLY ->
                new FormationMessage.AddressReply(
                        attempt,
                        frame.readNode(),
                        (int) frame.readVarintAtMost(Integer.MAX_VALUE),
                        frame.readFixed64());
            case EXIT_PROOF -> new FormationMessage.ExitProof(attempt, frame.readNode());
            default -> throw new MalformedFrameException("kind must be between 1 and 9, was " + kind);
        };
    }

    private static FrameWriter writeHeader(FrameWriter frame, int kind, FormationMessage message) {
        return frame.writeVarint(kind).writeFixed64(message.attemptId());
    }

    private static long readVarintInRange(FrameReader frame, long min, long max) {
        long value = frame.readVarintAtMost(max);
        if (value < min) {
            throw new MalformedFrameException("number must be between " + min + " and " + max + ", was " + value);
        }
        return value;
    }

    /** A formation message together with its sender. */
    public record Packet(NodeId from, FormationMessage message) {}
}
