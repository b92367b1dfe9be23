package dev.muster.sharding.transport;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.request.WireFields;

/** What the two ends of a stream send each other, as frames. */
public final class StreamFrames {
    /** So far that no stream gets there, and so near that adding a batch does not overflow. */
    private static final long FARTHEST = Long.MAX_VALUE / 2;

    private StreamFrames() {}

    public static void write(Batch batch, FrameWriter out) {
        out.node(batch.from()).fixed64(batch.toUid()).varint(batch.stream()).varint(batch.session());
        write(batch.before(), out);
        out.varint(batch.messages()).bytes(batch.items().bytes());
    }

    public static Batch batch(FrameReader in) {
        NodeId from = in.node();
        long toUid = in.fixed64();
        int stream = stream(in);
        long session = in.varintAtMost(FARTHEST);
        Position before = position(in);
        int messages = (int) in.varintAtMost(OutboundStream.MOST_IN_BATCH);
        return new Batch(from, toUid, stream, session, before, messages, WireFields.items(in));
    }

    public static void write(Credit credit, FrameWriter out) {
        out.node(credit.from()).fixed64(credit.toUid()).varint(credit.stream()).varint(credit.session());
        write(credit.taken(), out);
    }

    public static Credit credit(FrameReader in) {
        return new Credit(in.node(), in.fixed64(), stream(in), in.varintAtMost(FARTHEST), position(in));
    }

    private static int stream(FrameReader in) {
        return (int) in.varintAtMost(OutboundStreams.PER_NODE - 1);
    }

    private static void write(Position position, FrameWriter out) {
        out.varint(position.batches()).varint(position.messages()).varint(position.bytes());
    }

    private static Position position(FrameReader in) {
        return new Position(in.varintAtMost(FARTHEST), in.varintAtMost(FARTHEST), in.varintAtMost(FARTHEST));
    }
}
