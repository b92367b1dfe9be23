package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordConfirmation;
import dev.muster.membership.wire.ClusterFrames;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.BitSet;
import java.util.List;
import java.util.TreeSet;

/**
 * Encodes and decodes a {@link LeaseMessage} together with its sender. A frame contains the version, the cluster name,
 * the sender, the message kind, the message number, and then the fields of that kind. Trailing bytes belong to a later
 * version and are ignored.
 */
@Pure
public final class LeaseCodec {
    private static final int VERSION = 1;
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
        FrameWriter frame = frames.newWriter(VERSION).writeNode(packet.from());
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
            if (vote.confirmedNanos() != LeaseMessage.CHALLENGES_UNSUPPORTED) {
                frame.writeVarint(vote.confirmedNanos()).writeVarint(STANDINGS.indexOf(vote.standing()) + 1L);
                frame.writeVarint(vote.answersPolls() ? 1 : 0);
            }
        } else if (packet.message() instanceof LeaseMessage.RecordUpdate update) {
            ClusterRecord record = update.record();
            frame.writeVarint(RECORD_UPDATE).writeVarint(record.revision()).writeFixed64(record.clusterId());
            frame.writeVarint(record.voters().size());
            record.voters().forEach(frame::writeNode);
            frame.writeVarint(record.out().size());
            record.out().forEach(frame::writeNode);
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
        return new Packet(from, message);
    }

    private static LeaseMessage readRenewal(FrameReader frame, long number) {
        List<Claim> claims = frame.readList(
                LeaseMessage.MAX_NODES,
                MIN_ENTRY_BYTES,
                entry -> new Claim(entry.readNode(), entry.readOneOf(CLAIM_KINDS)));
        return new LeaseMessage.Renew(number, claims, readRecordRevision(frame), readStanding(frame));
    }

    /** Reads the optional standing. A release that does not send it makes every member a voter. */
    private static Standing readStanding(FrameReader frame) {
        return frame.remaining() == 0 ? Standing.VOTER : frame.readOneOf(STANDINGS);
    }

    /** Reads the optional revision, which releases without record support do not send. */
    private static long readRecordRevision(FrameReader frame) {
        return frame.remaining() == 0 ? LeaseMessage.RECORD_UNSUPPORTED : frame.readVarintAtMost(Long.MAX_VALUE);
    }

    private static ClusterRecord readRecord(FrameReader frame, long revision) {
        long clusterId = frame.readFixed64();
        List<NodeId> voters = frame.readList(ClusterRecord.MOST_VOTERS, MIN_ENTRY_BYTES - 1, FrameReader::readNode);
        List<NodeId> out = frame.readList(ClusterRecord.MOST_OUT, MIN_ENTRY_BYTES - 1, FrameReader::readNode);
        return new ClusterRecord(revision, clusterId, new TreeSet<>(voters), out);
    }

    private static LeaseMessage readVote(FrameReader frame, long number) {
        LeaseMessage.Grant grant =
                frame.readVarintAtMost(1) == 1 ? LeaseMessage.Grant.GRANTED : LeaseMessage.Grant.DENIED;
        List<RemainingLease> remainingLeases = frame.readList(
                LeaseMessage.MAX_NODES,
                MIN_ENTRY_BYTES,
                entry -> new RemainingLease(entry.readNode(), entry.readVarintAtMost(RemainingLease.MAX_NANOS)));
        long recordRevision = readRecordRevision(frame);
        List<NodeId> outlived = frame.remaining() == 0
                ? List.of()
                : frame.readList(LeaseMessage.MAX_NODES, MIN_ENTRY_BYTES - 1, FrameReader::readNode);
        long confirmedNanos = frame.remaining() == 0
                ? LeaseMessage.CHALLENGES_UNSUPPORTED
                : frame.readVarintAtMost(RecordConfirmation.VALIDITY_NANOS);
        Standing standing = readStanding(frame);
        boolean answersPolls = frame.remaining() > 0 && frame.readVarint() == 1;
        return new LeaseMessage.Vote(
                number, grant, remainingLeases, recordRevision, outlived, confirmedNanos, standing, answersPolls);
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
}
