package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.ClusterRecordCodec;
import dev.muster.membership.record.RecordConfirmation;
import dev.muster.membership.wire.ClusterFrames;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.BitSet;
import java.util.List;

/**
 * Encodes and decodes a {@link LeaseMessage} together with its sender. After the header of
 * {@link ClusterFrames}, a frame contains the sender, the message kind, the message number, and the fields of that kind.
 */
@Pure
public final class LeaseCodec {
    private static final int MIN_ENTRY_BYTES = 12;
    private static final int MAX_ROSTER_SIZE = 4096;
    private static final int RENEW = 1;
    private static final int VOTE = 2;
    private static final int RECORD_UPDATE = 3;
    private static final int POLL = 4;
    private static final int BALLOT = 5;
    /** The claim kinds in the order of their wire codes, which start at 1. */
    private static final List<Claim.Kind> CLAIM_KINDS =
            List.of(Claim.Kind.UNREACHABLE, Claim.Kind.DEAD, Claim.Kind.EXIT_REPORTED, Claim.Kind.FENCED);

    /** The standings in the order of their wire codes, which start at 1. */
    private static final List<Standing> STANDINGS = List.of(Standing.STARTING, Standing.STARTED, Standing.VOTER);

    private final ClusterFrames frames;

    /**
     * Creates a codec for the nodes of one cluster.
     *
     * @param clusterName 1 to 255 bytes of UTF-8; frames with a different cluster name are rejected
     */
    public LeaseCodec(String clusterName) {
        this.frames = new ClusterFrames(clusterName);
    }

    /** A message and its sender. */
    public record Packet(NodeId from, LeaseMessage message) {}

    public byte[] encode(Packet packet) {
        FrameWriter frame = frames.newWriter().writeNode(packet.from());
        if (packet.message() instanceof LeaseMessage.Renew renewal) {
            frame.writeVarint(RENEW)
                    .writeVarint(renewal.number())
                    .writeVarint(renewal.claims().size());
            renewal.claims()
                    .forEach(
                            claim -> frame.writeNode(claim.node()).writeVarint(CLAIM_KINDS.indexOf(claim.kind()) + 1L));
            frame.writeVarint(renewal.recordRevision()).writeVarint(STANDINGS.indexOf(renewal.standing()) + 1L);
        } else if (packet.message() instanceof LeaseMessage.Vote vote) {
            frame.writeVarint(VOTE)
                    .writeVarint(vote.number())
                    .writeVarint(vote.grant() == LeaseMessage.Grant.GRANTED ? 1 : 0);
            frame.writeVarint(vote.remainingLeases().size());
            vote.remainingLeases()
                    .forEach(remainingLease ->
                            frame.writeNode(remainingLease.node()).writeVarint(remainingLease.remainingNanos()));
            frame.writeVarint(vote.recordRevision());
            frame.writeVarint(vote.outlived().size());
            vote.outlived().forEach(frame::writeNode);
            frame.writeVarint(vote.confirmedNanos()).writeVarint(STANDINGS.indexOf(vote.standing()) + 1L);
        } else if (packet.message() instanceof LeaseMessage.RecordUpdate update) {
            ClusterRecordCodec.write(frame.writeVarint(RECORD_UPDATE).writeVarint(update.number()), update.record());
        } else if (packet.message() instanceof LeaseMessage.Poll poll) {
            writePoll(frame, poll);
        } else if (packet.message() instanceof LeaseMessage.Ballot ballot) {
            frame.writeVarint(BALLOT).writeVarint(ballot.number()).writeVarint(ballot.isRequest() ? 1 : 0);
            frame.writeVarint(ballot.round()).writeVarint(ballot.rosterVersion());
            frame.writeVarint(ballot.denied().size());
            ballot.denied().forEach(frame::writeNode);
            frame.writeVarint(ballot.recordRevision()).writeVarint(ballot.confirmedNanos());
        } else {
            throw new AssertionError("unhandled " + packet);
        }
        return frame.toBytes();
    }

    private static void writePoll(FrameWriter frame, LeaseMessage.Poll poll) {
        frame.writeVarint(POLL).writeVarint(poll.number()).writeVarint(poll.rosterVersion());
        frame.writeVarint(poll.roster().size());
        poll.roster().forEach(frame::writeNode);
        frame.writeBytes(poll.requesters().toByteArray()).writeVarint(poll.recordRevision());
        LeaseMessage.Certificate certificate = poll.certificate();
        frame.writeVarint(certificate == null ? 0 : certificate.renewalNumber());
        if (certificate != null) {
            frame.writeBytes(certificate.grantors().toByteArray());
            frame.writeVarint(certificate.recordRevision()).writeVarint(certificate.confirmedNanos());
        }
    }

    /** Returns whether {@code bytes} start with this cluster's header. The rest of the frame is not validated. */
    public boolean isFromThisCluster(byte[] bytes) {
        return frames.isFromSameCluster(bytes);
    }

    /**
     * Decodes a frame.
     *
     * @throws MalformedFrameException if the frame is malformed, comes from another cluster, or has a message kind that
     *     this version does not support
     */
    public Packet decode(byte[] bytes) {
        FrameReader frame = frames.newReader(bytes);
        NodeId from = frame.readNode();
        long kind = frame.readVarintAtMost(BALLOT);
        long number = frame.readVarintAtMost(Long.MAX_VALUE);
        if (kind == 0 || number == 0) {
            throw new MalformedFrameException("kind and number must be at least 1, were " + kind + " and " + number);
        }
        LeaseMessage message = switch ((int) kind) {
            case RENEW -> readRenewal(frame, number);
            case VOTE -> readVote(frame, number);
            case POLL -> readPoll(frame, number);
            case BALLOT -> readBallot(frame, number);
            default -> new LeaseMessage.RecordUpdate(readRecord(frame, number));
        };
        frame.expectEnd();
        return new Packet(from, message);
    }

    private static LeaseMessage readRenewal(FrameReader frame, long number) {
        List<Claim> claims = frame.readList(
                LeaseMessage.MAX_NODES,
                MIN_ENTRY_BYTES,
                entry -> new Claim(entry.readNode(), entry.readOneOf(CLAIM_KINDS)));
        return new LeaseMessage.Renew(
                number, claims, frame.readVarintAtMost(Long.MAX_VALUE), frame.readOneOf(STANDINGS));
    }

    private static LeaseMessage readVote(FrameReader frame, long number) {
        LeaseMessage.Grant grant =
                frame.readVarintAtMost(1) == 1 ? LeaseMessage.Grant.GRANTED : LeaseMessage.Grant.DENIED;
        List<RemainingLease> remainingLeases = frame.readList(
                LeaseMessage.MAX_NODES,
                MIN_ENTRY_BYTES,
                entry -> new RemainingLease(entry.readNode(), entry.readVarintAtMost(RemainingLease.MAX_NANOS)));
        long recordRevision = frame.readVarintAtMost(Long.MAX_VALUE);
        List<NodeId> outlived = frame.readList(LeaseMessage.MAX_NODES, MIN_ENTRY_BYTES - 1, FrameReader::readNode);
        long confirmedNanos = frame.readVarintAtMost(RecordConfirmation.VALIDITY_NANOS);
        Standing standing = frame.readOneOf(STANDINGS);

        return new LeaseMessage.Vote(
                number, grant, remainingLeases, recordRevision, outlived, confirmedNanos, standing);
    }

    private static LeaseMessage readPoll(FrameReader frame, long number) {
        long rosterVersion = frame.readVarintAtMost(Long.MAX_VALUE);
        List<NodeId> roster = frame.readList(MAX_ROSTER_SIZE, MIN_ENTRY_BYTES - 1, FrameReader::readNode);
        BitSet requesters = readPositions(frame);
        long recordRevision = frame.readVarintAtMost(Long.MAX_VALUE);
        long renewalNumber = frame.readVarintAtMost(Long.MAX_VALUE);
        LeaseMessage.Certificate certificate = renewalNumber == 0
                ? null
                : new LeaseMessage.Certificate(
                        renewalNumber,
                        readPositions(frame),
                        frame.readVarintAtMost(Long.MAX_VALUE),
                        frame.readVarintAtMost(RecordConfirmation.VALIDITY_NANOS));
        return new LeaseMessage.Poll(number, rosterVersion, roster, requesters, recordRevision, certificate);
    }

    private static BitSet readPositions(FrameReader frame) {
        return BitSet.valueOf(frame.readBytes(MAX_ROSTER_SIZE / Byte.SIZE));
    }

    private static LeaseMessage readBallot(FrameReader frame, long number) {
        return new LeaseMessage.Ballot(
                number,
                frame.readVarintAtMost(1) == 1,
                frame.readVarintAtMost(Long.MAX_VALUE),
                frame.readVarintAtMost(Long.MAX_VALUE),
                frame.readList(LeaseMessage.MAX_NODES, MIN_ENTRY_BYTES - 1, FrameReader::readNode),
                frame.readVarintAtMost(Long.MAX_VALUE),
                frame.readVarintAtMost(RecordConfirmation.VALIDITY_NANOS));
    }

    private static ClusterRecord readRecord(FrameReader frame, long revision) {
        ClusterRecord record = ClusterRecordCodec.read(frame);
        if (record.revision() != revision) {
            throw new MalformedFrameException("revision must be " + revision + ", was " + record.revision());
        }
        return record;
    }
}
