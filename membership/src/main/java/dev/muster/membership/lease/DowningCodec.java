package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.lease.Message.Claim;
import dev.muster.membership.lease.Message.RemainingLease;
import dev.muster.membership.wire.ClusterFrames;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.List;
import java.util.TreeSet;

/**
 * {@link Message}s with their senders as bytes: version, cluster name, sender, kind, number, then the fields of the kind. Bytes behind them
 * are fields of a later version and skipped.
 */
@Pure
public final class DowningCodec {
    private static final int VERSION = 1;
    private static final int LEAST_ENTRY_BYTES = 12;
    private static final int RENEW = 1;
    private static final int VOTE = 2;
    private static final int RECORDED = 3;
    /** In the order of their codes. */
    private static final List<Claim.Kind> KINDS =
            List.of(Claim.Kind.ACCUSED, Claim.Kind.DEAD, Claim.Kind.VOUCHED, Claim.Kind.CLEARED);

    private final ClusterFrames frames;

    /**
     * A codec for the nodes of one cluster.
     *
     * @param clusterName 1 to 255 bytes of UTF-8: nodes of another name do not hear these
     */
    public DowningCodec(String clusterName) {
        this.frames = new ClusterFrames(clusterName);
    }

    /**
     * A message and who sent it.
     *
     * @param from the sender
     * @param message what it says
     */
    public record Packet(NodeId from, Message message) {}

    /** The frame of {@code packet}. */
    public byte[] encode(Packet packet) {
        FrameWriter frame = frames.begin(VERSION).node(packet.from());
        if (packet.message() instanceof Message.Renew renewal) {
            frame.varint(RENEW).varint(renewal.number()).varint(renewal.claims().size());
            renewal.claims().forEach(claim -> frame.node(claim.node()).varint(KINDS.indexOf(claim.kind()) + 1L));
            frame.varint(renewal.record());
        } else if (packet.message() instanceof Message.Vote vote) {
            frame.varint(VOTE).varint(vote.number()).varint(vote.grant() == Message.Grant.GRANTED ? 1 : 0);
            frame.varint(vote.remainingLeases().size());
            vote.remainingLeases()
                    .forEach(remainingLease -> frame.node(remainingLease.node()).varint(remainingLease.leftNanos()));
            frame.varint(vote.record());
        } else if (packet.message() instanceof Message.Recorded recorded) {
            ClusterRecord record = recorded.record();
            frame.varint(RECORDED).varint(record.revision()).fixed64(record.clusterId());
            frame.varint(record.voters().size());
            record.voters().forEach(frame::node);
            frame.varint(record.out().size());
            record.out().forEach(frame::node);
        } else {
            throw new AssertionError("unhandled " + packet);
        }
        return frame.toBytes();
    }

    /** Whether {@code bytes} begin as those of a node of this cluster; says nothing about the rest. */
    public boolean isOurs(byte[] bytes) {
        return frames.isOurs(bytes);
    }

    /**
     * The packet in {@code bytes}.
     *
     * @throws MalformedFrameException if they are none, of another cluster, or of a kind that this version does not know
     */
    public Packet decode(byte[] bytes) {
        FrameReader frame = frames.open(bytes);
        NodeId from = frame.node();
        long kind = frame.varintAtMost(RECORDED);
        long number = frame.varintAtMost(Long.MAX_VALUE);
        if (kind == 0 || number == 0) {
            throw new MalformedFrameException("kind and number must be at least 1, were " + kind + " and " + number);
        }
        Message message = switch ((int) kind) {
            case RENEW -> renewal(frame, number);
            case VOTE -> vote(frame, number);
            default -> new Message.Recorded(record(frame, number));
        };
        return new Packet(from, message);
    }

    private static Message renewal(FrameReader frame, long number) {
        List<Claim> claims =
                frame.list(Message.MOST_NODES, LEAST_ENTRY_BYTES, entry -> new Claim(entry.node(), entry.oneOf(KINDS)));
        return new Message.Renew(number, claims, revision(frame));
    }

    /** Earlier releases end here. */
    private static long revision(FrameReader frame) {
        return frame.remaining() == 0 ? Message.NO_RECORDS : frame.varintAtMost(Long.MAX_VALUE);
    }

    private static ClusterRecord record(FrameReader frame, long revision) {
        long clusterId = frame.fixed64();
        List<NodeId> voters = frame.list(ClusterRecord.MOST_VOTERS, LEAST_ENTRY_BYTES - 1, FrameReader::node);
        List<NodeId> out = frame.list(ClusterRecord.MOST_OUT, LEAST_ENTRY_BYTES - 1, FrameReader::node);
        return new ClusterRecord(revision, clusterId, new TreeSet<>(voters), out);
    }

    private static Message vote(FrameReader frame, long number) {
        Message.Grant grant = frame.varintAtMost(1) == 1 ? Message.Grant.GRANTED : Message.Grant.REFUSED;
        List<RemainingLease> remainingLeases = frame.list(
                Message.MOST_NODES,
                LEAST_ENTRY_BYTES,
                entry -> new RemainingLease(entry.node(), entry.varintAtMost(RemainingLease.MOST_NANOS)));
        return new Message.Vote(number, grant, remainingLeases, revision(frame));
    }
}
