package dev.muster.entities.archive;

import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.Pure;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * Maps the hashes of some archived keys to the segments that have their replies. Each key takes one {@code long} in a
 * sorted array, with 48 bits of its hash and the position of its segment. That array is also the stored form. Immutable.
 */
@Pure
final class IndexBlock {
    static final int MAX_KEYS = 8192;
    static final IndexBlock EMPTY =
            new IndexBlock(0, Long.MIN_VALUE, Long.MIN_VALUE, new long[0], new long[0], Extensions.NONE);

    private static final int VERSION = 2;
    private static final long POSITION_MASK = 0xFFFF;
    private static final int MAX_EARLIER_BLOCKS = 1_000_000;

    private final long number;
    private final long latestFirstTriedMillis;
    private final long latestRepliedAtMillis;
    private final long[] segments;
    private final long[] keys;

    /** The extensions of a newer release, which pass to the block that replaces this one. */
    private final Extensions skipped;

    /** A block, and the numbers of the blocks that preceded it when it was written, oldest first. */
    record Stored(IndexBlock block, List<Long> earlierBlocks) {}

    /** The blob of a segment, and what the index needs of its keys. */
    record SegmentKeys(long number, List<Long> hashes, long latestFirstTriedMillis, long latestRepliedAtMillis) {}

    private IndexBlock(
            long number,
            long latestFirstTriedMillis,
            long latestRepliedAtMillis,
            long[] segments,
            long[] keys,
            Extensions skipped) {
        this.number = number;
        this.latestFirstTriedMillis = latestFirstTriedMillis;
        this.latestRepliedAtMillis = latestRepliedAtMillis;
        this.segments = segments;
        this.keys = keys;
        this.skipped = skipped;
    }

    long number() {
        return number;
    }

    /** Returns the lowest number of any blob that belongs to this block. */
    long firstNumber() {
        return segments.length == 0 ? number : segments[0];
    }

    long latestFirstTriedMillis() {
        return latestFirstTriedMillis;
    }

    boolean isOlderThan(long cutoffMillis) {
        return latestRepliedAtMillis < cutoffMillis;
    }

    int keyCount() {
        return keys.length;
    }

    /** Returns the block that replaces this one. It must not get more than {@link #MAX_KEYS} keys. */
    IndexBlock plus(long newNumber, List<SegmentKeys> added) {
        int addedKeys =
                added.stream().mapToInt(segment -> segment.hashes().size()).sum();
        long[] allSegments = Arrays.copyOf(segments, segments.length + added.size());
        long[] newKeys = new long[addedKeys];
        long firstTriedMillis = latestFirstTriedMillis;
        long repliedAtMillis = latestRepliedAtMillis;
        int position = segments.length;
        int count = 0;
        for (SegmentKeys segment : added) {
            for (long hash : segment.hashes()) {
                newKeys[count++] = (hash & ~POSITION_MASK) | position;
            }
            allSegments[position++] = segment.number();
            firstTriedMillis = Math.max(firstTriedMillis, segment.latestFirstTriedMillis());
            repliedAtMillis = Math.max(repliedAtMillis, segment.latestRepliedAtMillis());
        }
        Arrays.sort(newKeys);
        return new IndexBlock(newNumber, firstTriedMillis, repliedAtMillis, allSegments, merge(keys, newKeys), skipped);
    }

    private static long[] merge(long[] left, long[] right) {
        long[] merged = new long[left.length + right.length];
        for (int index = 0, l = 0, r = 0; index < merged.length; index++) {
            merged[index] = r == right.length || (l < left.length && left[l] < right[r]) ? left[l++] : right[r++];
        }
        return merged;
    }

    /** Adds the segments that may have a key with this hash, oldest first. */
    void findSegments(long hash, List<Long> into) {
        long prefix = hash & ~POSITION_MASK;
        int found = Arrays.binarySearch(keys, prefix);
        for (int index = found < 0 ? -found - 1 : found;
                index < keys.length && (keys[index] & ~POSITION_MASK) == prefix;
                index++) {
            into.add(segments[(int) (keys[index] & POSITION_MASK)]);
        }
    }

    byte[] encode(List<Long> earlierBlocks) {
        FrameWriter out = new FrameWriter(VERSION).writeVarint(earlierBlocks.size());
        earlierBlocks.forEach(out::writeFixed64);
        out.writeZigzag(latestFirstTriedMillis)
                .writeZigzag(latestRepliedAtMillis)
                .writeBytes(toBytes(segments))
                .writeBytes(toBytes(keys));
        skipped.write(out);
        return out.toBytes();
    }

    static Stored decode(long number, byte[] bytes) {
        FrameReader in = new FrameReader(bytes, VERSION);
        List<Long> earlierBlocks = in.readList(MAX_EARLIER_BLOCKS, Long.BYTES, FrameReader::readFixed64);
        return new Stored(
                new IndexBlock(
                        number,
                        in.readZigzag(),
                        in.readZigzag(),
                        readLongs(in),
                        readLongs(in),
                        in.version() == 1 ? Extensions.NONE : Extensions.read(in, 0)),
                earlierBlocks);
    }

    private static byte[] toBytes(long[] values) {
        ByteBuffer bytes = ByteBuffer.allocate(values.length * Long.BYTES);
        bytes.asLongBuffer().put(values);
        return bytes.array();
    }

    private static long[] readLongs(FrameReader in) {
        byte[] bytes = in.readBytes(MAX_KEYS * Long.BYTES);
        long[] values = new long[bytes.length / Long.BYTES];
        ByteBuffer.wrap(bytes).asLongBuffer().get(values);
        return values;
    }
}
