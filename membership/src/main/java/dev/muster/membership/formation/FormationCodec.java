package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.formation.Message.Reason;
import dev.muster.membership.wire.ClusterFrames;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.List;

/**
 * {@link Packet}s as bytes: version, cluster name, sender, kind, attempt, then the fields of the kind. Bytes behind them are fields of a later
 * version and skipped. No frame is longer than {@link #MOST_BYTES}.
 */
@Pure
public final class FormationCodec {
    /** The longest frame: a refusal with the longest names. */
    public static final int MOST_BYTES = 1_024;

    private static final int VERSION = 1;
    private static final int ASK = 1;
    private static final int VOTE = 2;
    private static final int REFUSE = 3;
    private static final int RELEASE = 4;
    private static final int INVITE = 5;
    private static final int CONFIRM = 6;
    /** In the order of their codes. */
    private static final List<Reason> REASONS = List.of(Reason.VOTED, Reason.CLUSTER, Reason.OUT, Reason.INITIAL_NODES);

    private final ClusterFrames frames;

    /**
     * A codec for the nodes of one cluster.
     *
     * @param clusterName 1 to 255 bytes of UTF-8: nodes of another name do not hear these
     */
    public FormationCodec(String clusterName) {
        this.frames = new ClusterFrames(clusterName);
    }

    /** The frame of {@code packet}. */
    public byte[] encode(Packet packet) {
        Message message = packet.message();
        FrameWriter frame = frames.begin(VERSION);
        frame.node(packet.from());
        if (message instanceof Message.Ask ask) {
            head(frame, ASK, ask).varint(ask.ordinal()).varint(ask.initialNodes());
        } else if (message instanceof Message.Vote vote) {
            head(frame, VOTE, vote).varint(vote.maturity() == Message.Maturity.MATURE ? 1 : 0);
        } else if (message instanceof Message.Refuse refuse) {
            head(frame, REFUSE, refuse)
                    .varint(REASONS.indexOf(refuse.reason()) + 1L)
                    .node(refuse.holder());
        } else if (message instanceof Message.Release release) {
            head(frame, RELEASE, release);
        } else if (message instanceof Message.Invite invite) {
            head(frame, INVITE, invite);
        } else if (message instanceof Message.Confirm confirm) {
            head(frame, CONFIRM, confirm);
        } else {
            throw new AssertionError("unhandled " + message);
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
        if (bytes.length > MOST_BYTES) {
            throw new MalformedFrameException("frame must be at most 1024 bytes, was " + bytes.length);
        }
        FrameReader frame = frames.open(bytes);
        NodeId from = frame.node();
        return new Packet(from, message(frame));
    }

    private static Message message(FrameReader frame) {
        int kind = (int) frame.varintAtMost(CONFIRM);
        long attempt = frame.fixed64();
        if (attempt == 0) {
            throw new MalformedFrameException("attempt must not be 0");
        }
        return switch (kind) {
            case ASK ->
                new Message.Ask(attempt, (int) between(frame, 1, Integer.MAX_VALUE), (int)
                        between(frame, 1, FormationSettings.MOST_INITIAL_NODES));
            case VOTE ->
                new Message.Vote(
                        attempt, frame.varintAtMost(1) == 1 ? Message.Maturity.MATURE : Message.Maturity.YOUNG);
            case REFUSE -> new Message.Refuse(attempt, frame.oneOf(REASONS), frame.node());
            case RELEASE -> new Message.Release(attempt);
            case INVITE -> new Message.Invite(attempt);
            case CONFIRM -> new Message.Confirm(attempt);
            default -> throw new MalformedFrameException("kind must be between 1 and 6, was " + kind);
        };
    }

    private static FrameWriter head(FrameWriter frame, int kind, Message message) {
        return frame.varint(kind).fixed64(message.attempt());
    }

    private static long between(FrameReader frame, long least, long most) {
        long value = frame.varintAtMost(most);
        if (value < least) {
            throw new MalformedFrameException("number must be between " + least + " and " + most + ", was " + value);
        }
        return value;
    }

    /**
     * A message with its sender.
     *
     * @param from who sent it
     * @param message what it says
     */
    public record Packet(NodeId from, Message message) {}
}
