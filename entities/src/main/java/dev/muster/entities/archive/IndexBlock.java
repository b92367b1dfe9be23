package dev.muster.entities.archive;

import dev.muster.entities.delivery.KeyMarks;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.Pure;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * The sorted marks of some archived keys, each with the position of the {@link Batch} in which it was archived. A key takes
 * ten bytes, in memory and in the store. Immutable.
 */
@Pure
final class IndexBlock {

    static final int MAX_KEYS = 8192;
    static final IndexBlock EMPTY = new IndexBlock(0, List.of(), new long[0], new char[0], Extensions.NONE);

    private static final int VERSION = 1;
    private static final int MAX_EARLIER_BLOCKS = 1_000_000;
    private static final int MIN_BATCH_BYTES = 3;

    private final long number;
    private final List<Batch> batches;
    private final long[] marks;
    private final char[] positions;
    /** The extensions of a newer release, which pass to the block that replaces this one. */
    private final Extensions skipped;
    /** The highest segment and the latest times of all batches. */
    private final Batch latest;

    /** A block, and the numbers of the blocks that preceded it when it was written, oldest first. */
    record Stored(IndexBlock block, List<Long> earlierBlocks) {}

    /**
     * What the keys that were archived together have in common.
     *
     * @param segment the number of the blob with their replies, or {@link #NO_SEGMENT}
     * @param usedAtMillis the time of the latest reply
     * @param firstTriedMillis the latest first attempt
     */
    record Batch(long segment, long usedAtMillis, long firstTriedMillis) {

        static final long NO_SEGMENT = -1;
        static final Batch NONE = new Batch(NO_SEGMENT, 0, -1);

        Batch max(Batch other) {
            return new Batch(
                    Math.max(segment, other.segment),
                    Math.max(usedAtMillis, other.usedAtMillis),
                    Math.max(firstTriedMillis, other.firstTriedMillis));
        }
    }

    /** A batch that is to be added to the index. */
    @SuppressWarnings("ArrayRecordComponent") // A million boxed marks would take four times the memory.
    record Addition(Batch batch, long[] marks) {

        static Addition of(long segment, Collection<StoredReply> replies) {
            Batch batch = Batch.NONE;
            for (StoredReply reply : replies) {
                batch = batch.max(new Batch(segment, reply.repliedAtMillis(), reply.firstTriedMillis()));
            }
            return new Addition(
                    batch,
                    replies.stream()
                            .mapToLong(reply -> KeyMarks.hashOf(reply.key()))
                            .toArray());
        }

        static Addition of(KeyMarks.Group group) {
            return new Addition(
                    new Batch(Batch.NO_SEGMENT, group.usedAtMillis(), group.firstTriedMillis()), group.hashes());
        }
    }

    private IndexBlock(long number, List<Batch> batches, long[] marks, char[] positions, Extensions skipped) {
        this.number = number;
        this.batches = List.copyOf(batches);
        this.marks = marks;
        this.positions = positions;
        this.skipped = skipped;
        this.latest = batches.stream().reduce(Batch.NONE, Batch::max);
    }

    long number() {
        return number;
    }

    Batch latest() {
        return latest;
    }

    int keyCount() {
        return marks.length;
    }

    /** Returns whether the block has room for a batch, and would then still span less than the given time. */
    boolean accepts(Addition added, long maxSpanMillis) {
        return marks.length + added.marks().length <= MAX_KEYS
                && (batches.isEmpty()
                        || Math.abs(added.batch().usedAtMillis()
                                        - batches.get(0).usedAtMillis())
                                < maxSpanMillis);
    }

    /** Returns the block that replaces this one, which must {@linkplain #accepts accept} the batch. */
    IndexBlock plus(long newNumber, Addition added) {
        long[] newMarks = added.marks().clone();
        Arrays.sort(newMarks);
        long[] allMarks = new long[marks.length + newMarks.length];
        char[] allPositions = new char[allMarks.length];
        for (int index = 0, old = 0, next = 0; index < allMarks.length; index++) {
            boolean isOld = next == newMarks.length || (old < marks.length && marks[old] <= newMarks[next]);
            allPositions[index] = isOld ? positions[old] : (char) batches.size();
            allMarks[index] = isOld ? marks[old++] : newMarks[next++];
        }
        List<Batch> allBatches = new ArrayList<>(batches);
        allBatches.add(added.batch());
        return new IndexBlock(newNumber, allBatches, allMarks, allPositions, skipped);
    }

    /** Adds the batches that have a mark, oldest first. */
    void find(long mark, List<Batch> into) {
        int first = Arrays.binarySearch(marks, mark);
        while (first > 0 && marks[first - 1] == mark) {
            first--;
        }
        for (int index = first; index >= 0 && index < marks.length && marks[index] == mark; index++) {
            into.add(batches.get(positions[index]));
        }
    }

    byte[] encode(List<Long> earlierBlocks) {
        FrameWriter out = new FrameWriter(VERSION).writeVarint(earlierBlocks.size());
        earlierBlocks.forEach(out::writeFixed64);
        out.writeVarint(batches.size());
        batches.forEach(batch -> out.writeZigzag(batch.segment())
                .writeZigzag(batch.usedAtMillis())
                .writeZigzag(batch.firstTriedMillis()));
        ByteBuffer keys = ByteBuffer.allocate(marks.length * (Long.BYTES + Character.BYTES));
        keys.asLongBuffer().put(marks);
        keys.position(marks.length * Long.BYTES).asCharBuffer().put(positions);
        skipped.write(out.writeBytes(keys.array()));
        return out.toBytes();
    }

    static Stored decode(long number, byte[] bytes) {
        FrameReader in = new FrameReader(bytes, VERSION);
        List<Long> earlierBlocks = readEarlierBlocks(in);
        List<Batch> batches = in.readList(
                MAX_KEYS, MIN_BATCH_BYTES, item -> new Batch(item.readZigzag(), item.readZigzag(), item.readZigzag()));
        ByteBuffer keys = ByteBuffer.wrap(in.readBytes(MAX_KEYS * (Long.BYTES + Character.BYTES)));
        long[] marks = new long[keys.remaining() / (Long.BYTES + Character.BYTES)];
        char[] positions = new char[marks.length];
        keys.asLongBuffer().get(marks);
        keys.position(marks.length * Long.BYTES).asCharBuffer().get(positions);
        return new Stored(new IndexBlock(number, batches, marks, positions, Extensions.read(in, 0)), earlierBlocks);
    }

    /** The numbers in a block of bd94942b2. Its hashes are too short for marks, and depend on the secret of the replies. */
    record FirstFormat(List<Long> earlierBlocks, List<Long> segments) {

        static FirstFormat decode(byte[] bytes) {
            FrameReader in = new FrameReader(bytes, VERSION);
            List<Long> earlierBlocks = readEarlierBlocks(in);
            in.readZigzag();
            in.readZigzag();
            ByteBuffer numbers = ByteBuffer.wrap(in.readBytes(MAX_KEYS * Long.BYTES));
            List<Long> segments = new ArrayList<>();
            while (numbers.hasRemaining()) {
                segments.add(numbers.getLong());
            }
            return new FirstFormat(earlierBlocks, segments);
        }
    }

    private static List<Long> readEarlierBlocks(FrameReader in) {
        return in.readList(MAX_EARLIER_BLOCKS, Long.BYTES, FrameReader::readFixed64);
    }
}
