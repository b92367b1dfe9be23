package dev.muster.crdt;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** What a replica writes to a {@link PNCounter}: a total of its own, or a reset of the totals it sees. */
sealed interface CounterContent {
    int VERSION = 1;
    int PLAIN = 0;
    int TOTAL = 1;
    int RESET = 2;
    int MAX_REPLICAS = 2048;
    int MIN_MARKER_BYTES = 2;

    /**
     * How far a replica had counted.
     *
     * @param sequence number of its write that said so
     * @param total what it said
     */
    record Marker(long sequence, long total) {
        static Marker latest(Marker left, Marker right) {
            return left.sequence > right.sequence ? left : right;
        }

        private static Marker read(FrameReader reader) {
            return new Marker(reader.readVarint(), reader.readZigzag());
        }

        private void write(FrameWriter writer) {
            writer.writeVarint(sequence).writeZigzag(total);
        }
    }

    /**
     * All that a replica has added, since its first write to the counter.
     *
     * @param baseline its first write, or the last of which a reset is part of this total, with what was reset by then
     * @param takeovers replicas that have departed and whose totals are part of this one, as long as a reset may arrive that has
     *     seen theirs and not this
     */
    record Total(long total, Marker baseline, List<Takeover> takeovers) implements CounterContent {
        public Total {
            takeovers = List.copyOf(takeovers);
        }

        @Override
        public byte[] encode() {
            boolean isPlain = baseline.total == 0 && takeovers.isEmpty();
            FrameWriter writer = new FrameWriter(VERSION)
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
            return writer.toBytes();
        }
    }

    /**
     * A replica whose total is part of another's.
     *
     * @param takeoverSequence the other's write that took it over
     * @param baseline what of it had been reset by then
     * @param last what it had reached
     */
    record Takeover(long replica, long takeoverSequence, Marker baseline, Marker last) {}

    /** What a reset has seen, by replica. */
    record Reset(SortedMap<Long, Marker> observed) implements CounterContent {
        @Override
        public byte[] encode() {
            FrameWriter writer = new FrameWriter(VERSION).writeVarint(RESET).writeVarint(observed.size());
            observed.forEach((replica, marker) -> marker.write(writer.writeFixed64(replica)));
            return writer.toBytes();
        }
    }

    /** Whether more than a number has to be kept for the sake of what may be under way. */
    static boolean isUnsettled(byte[] content) {
        CounterContent decoded = decode(content);
        return decoded instanceof Reset || (decoded instanceof Total total && !total.takeovers.isEmpty());
    }

    byte[] encode();

    static CounterContent decode(byte[] content) {
        FrameReader reader = new FrameReader(content, VERSION);
        int kind = (int) reader.readVarintAtMost(RESET);
        return switch (kind) {
            case PLAIN -> new Total(reader.readZigzag(), new Marker(reader.readVarint(), 0), List.of());
            case TOTAL -> new Total(reader.readZigzag(), Marker.read(reader), readTakeovers(reader));
            case RESET -> new Reset(readObserved(reader));
            default -> throw new MalformedFrameException("Unknown kind of counter content " + kind);
        };
    }

    private static List<Takeover> readTakeovers(FrameReader reader) {
        List<Takeover> takeovers = new ArrayList<>();
        int count = reader.readCount(MAX_REPLICAS, Long.BYTES + 1 + 2 * MIN_MARKER_BYTES);
        for (int i = 0; i < count; i++) {
            takeovers.add(
                    new Takeover(reader.readFixed64(), reader.readVarint(), Marker.read(reader), Marker.read(reader)));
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
