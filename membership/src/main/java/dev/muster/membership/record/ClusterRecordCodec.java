package dev.muster.membership.record;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.List;
import java.util.TreeSet;

/** Encodes a {@link ClusterRecord} that one node passes to another, with all of its extensions. */
public final class ClusterRecordCodec {
    private static final int MIN_NODE_BYTES = 11;

    private ClusterRecordCodec() {}

    public static void write(FrameWriter out, ClusterRecord record) {
        out.writeZigzag(record.revision()).writeFixed64(record.clusterId());
        out.writeVarint(record.voters().size());
        record.voters().forEach(out::writeNode);
        out.writeVarint(record.out().size());
        record.out().forEach(out::writeNode);
        record.extensions().write(out);
    }

    /**
     * Reads a record.
     *
     * @throws MalformedFrameException if it is invalid or requires an unknown extension
     */
    public static ClusterRecord read(FrameReader in) {
        long revision = in.readZigzag();
        if (revision < ClusterRecord.UNKEPT.revision()) {
            throw new MalformedFrameException("revision must be at least -1, was " + revision);
        }
        long clusterId = in.readFixed64();
        List<NodeId> voters = in.readList(ClusterRecord.MOST_VOTERS, MIN_NODE_BYTES, FrameReader::readNode);
        List<NodeId> out = in.readList(ClusterRecord.MOST_OUT, MIN_NODE_BYTES, FrameReader::readNode);
        return new ClusterRecord(
                revision, clusterId, new TreeSet<>(voters), out, Extensions.read(in, RecordFlags.LAST_TAG));
    }
}
