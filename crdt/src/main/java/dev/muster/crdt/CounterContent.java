package dev.muster.crdt;

import dev.muster.crdt.keyspace.DeltaFormat;
import dev.muster.crdt.keyspace.StoredFormat;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The content of a write to a {@link PNCounter}: either the writing replica's running total, or a reset of the totals
 * that it has observed.
 */
sealed interface CounterContent {
    int PLAIN = 0;
    int TOTAL = 1;
    int RESET = 2;
    int MAX_REPLICAS = 2048;
    int MIN_MARKER_BYTES = 2;

    /**
     * A replica's running total as of one of its writes.
     *
     * @param sequence the sequence number of the write
     * @param total the total in that write
     */
    record Marker(long sequence, long total) {
        static Marker latest(Marker left, Marker right) {
            return left.sequence > right.sequence ? left : right;
        }

        private static Marker read(FrameReader reader) {
            return new Marker(readSequence(reader), reader.readZigzag());
        }

        private void write(FrameWriter writer) {
            writer.writeVarint(sequence).writeZigzag(total);
        }
    }

    /**
     * The sum of everything that a replica has added since its first write to the counter.
     *
     * @param baseline the point from which the total counts: the replica's first write, or the latest write whose reset
     *     is already accounted for here, with the amount reset up to then
     * @param takeovers the departed replicas whose totals are included in this one. They are listed as long as a reset
     *     can still arrive that observed their totals but not this one.
     */
    record Total(long total, Marker baseline, List<Takeover> takeovers) implements CounterContent {
        public Total {
            takeovers = List.copyOf(takeovers);
        }

        @Override
        public byte[] encode() {
            boolean isPlain = baseline.total == 0 && takeovers.isEmpty();
            FrameWriter writer = StoredFormat.newWriter()
                    .writeVarint(isPlain ? PLAIN : TOTAL)
                    .writeZigzag(total)
                    .writeVarint(baseline.sequence);
            if (!isPlain) {
                writer.writeZigzag(baseline.total).writeVarint(takeovers.size());
                takeovers.forEach(takeover -> {
                    takeover.baseline.write(
                            writer.writeFixed64(takeover.replica).writeVarint(takeover.takeoverSequence));
                    takeover.last.write(writer);
                });
            }
            return StoredFormat.finish(writer, Extensions.NONE);
        }
    }

    /**
     * Records that a departed replica's total was merged into another replica's total.
     *
     * @param replica the departed replica
     * @param takeoverSequence the sequence number of the write that took the total over
     * @param baseline the part of the departed replica's total that had been reset by then
     * @param last the departed replica's final total
     */
    record Takeover(long replica, long takeoverSequence, Marker baseline, Marker last) {}

    /** A reset of the counter, with the total of each replica that the reset observed. */
    record Reset(SortedMap<Long, Marker> observed) implements CounterContent {
        @Override
        public byte[] encode() {
            FrameWriter writer = StoredFormat.newWriter().writeVarint(RESET).writeVarint(observed.size());
            observed.forEach((replica, marker) -> marker.write(writer.writeFixed64(replica)));
            return StoredFormat.finish(writer, Extensions.NONE);
        }
    }

    /**
     * Returns whether the content has reset or takeover metadata, which is needed only while concurrent writes may be
     * in flight.
     */
    static boolean isUnsettled(byte[] content) {
        CounterContent decoded = decode(content);
        return decoded instanceof Reset || (decoded instanceof Total total && !total.takeovers.isEmpty());
    }

    static boolean isReset(byte[] content) {
        return StoredFormat.newReader(content).readVarint() == RESET;
    }

    byte[] encode();

    static CounterContent decode(byte[] content) {
        FrameReader reader = StoredFormat.newReader(content);
        int kind = (int) reader.readVarintAtMost(RESET);
        CounterContent decoded = switch (kind) {
            case PLAIN -> new Total(reader.readZigzag(), new Marker(readSequence(reader), 0), List.of());
            case TOTAL -> new Total(reader.readZigzag(), Marker.read(reader), readTakeovers(reader));
            case RESET -> new Reset(readObserved(reader));
            default -> throw new MalformedFrameException("Unknown kind of counter content " + kind);
        };
        StoredFormat.finish(reader);
        return decoded;
    }

    private static long readSequence(FrameReader reader) {
        long sequence = reader.readVarintAtMost(DeltaFormat.MAX_SEQUENCE);
        if (sequence == 0) {
            throw new MalformedFrameException("A sequence number in a counter must be positive");
        }
        return sequence;
    }

    private static List<Takeover> readTakeovers(FrameReader reader) {
        List<Takeover> takeovers = new ArrayList<>();
        int count = reader.readCount(MAX_REPLICAS, Long.BYTES + 1 + 2 * MIN_MARKER_BYTES);
        for (int i = 0; i < count; i++) {
            takeovers.add(
                    new Takeover(reader.readFixed64(), readSequence(reader), Marker.read(reader), Marker.read(reader)));
        }
        return takeovers;
    }

    private static SortedMap<Long, Marker> readObserved(FrameReader reader) {
        SortedMap<Long, Marker> observed = new TreeMap<>();
        int count = reader.readCount(MAX_REPLICAS, Long.BYTES + MIN_MARKER_BYTES);
        for (int i = 0; i < count; i++) {
            observed.put(reader.readFixed64(), Marker.read(reader));
        }
        return observed;
    }
}
