package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.WireFields;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.LinkedHashSet;
import java.util.List;

/** Encodes and decodes the batches and credits that the two ends of a stream exchange. */
public final class StreamFrameCodec {
    /** Large enough that no stream reaches it, and small enough that adding a batch cannot overflow. */
    private static final long MAX_POSITION = Long.MAX_VALUE / 2;

    private StreamFrameCodec() {}

    public static void write(StreamBatch batch, FrameWriter out) {
        if (batch.credit() != null) {
            write(batch.credit().acknowledged(), out.writeVarint(batch.credit().session()));
        }
        out.writeNode(batch.from())
                .writeFixed64(batch.toUid())
                .writeVarint(batch.stream())
                .writeVarint(batch.session());
        write(batch.startPosition(), out);
        out.writeVarint(batch.messageCount())
                .writeVarint(batch.round())
                .writeBytes(batch.items().bytes());
    }

    public static StreamBatch readBatch(FrameReader in, boolean hasCredit) {
        StreamBatch.Credit credit =
                hasCredit ? new StreamBatch.Credit(in.readVarintAtMost(MAX_POSITION), readPosition(in)) : null;
        NodeId from = in.readNode();
        long toUid = in.readFixed64();
        int stream = readStreamNumber(in);
        long session = in.readVarintAtMost(MAX_POSITION);
        StreamPosition startPosition = readPosition(in);
        int messages = (int) in.readVarintAtMost(OutboundStream.MAX_BATCH_MESSAGES);
        long round = in.readVarintAtMost(MAX_POSITION);
        return new StreamBatch(
                from, toUid, stream, session, startPosition, messages, WireFields.readBatchPayload(in), round, credit);
    }

    public static void write(StreamCredit credit, FrameWriter out) {
        out.writeNode(credit.from())
                .writeFixed64(credit.toUid())
                .writeVarint(credit.stream())
                .writeVarint(credit.session());
        write(credit.acknowledged(), out);
        Pauses pauses = credit.pauses();
        out.writeVarint(pauses.allTells() ? 1 : 0).writeVarint(pauses.entities().size());
        pauses.entities().forEach(entity -> out.writeString(entity.type()).writeString(entity.id()));
        out.writeVarint(credit.gapRound() - StreamCredit.NO_GAP);
    }

    public static StreamCredit readCredit(FrameReader in) {
        return new StreamCredit(
                in.readNode(),
                in.readFixed64(),
                readStreamNumber(in),
                in.readVarintAtMost(MAX_POSITION),
                readPosition(in),
                readPauses(in),
                in.readVarintAtMost(MAX_POSITION) + StreamCredit.NO_GAP);
    }

    private static Pauses readPauses(FrameReader in) {
        boolean allTells = in.readVarintAtMost(1) == 1;
        List<EntityKey> entities = in.readList(
                Pauses.MAX_ENTITIES, 2, entry -> new EntityKey(WireFields.readName(entry), WireFields.readName(entry)));
        return !allTells && entities.isEmpty() ? Pauses.NONE : new Pauses(allTells, new LinkedHashSet<>(entities));
    }

    private static int readStreamNumber(FrameReader in) {
        return (int) in.readVarintAtMost(OutboundStreams.PER_NODE - 1);
    }

    private static void write(StreamPosition position, FrameWriter out) {
        out.writeVarint(position.batches()).writeVarint(position.messages()).writeVarint(position.bytes());
    }

    private static StreamPosition readPosition(FrameReader in) {
        return new StreamPosition(
                in.readVarintAtMost(MAX_POSITION),
                in.readVarintAtMost(MAX_POSITION),
                in.readVarintAtMost(MAX_POSITION));
    }
}
