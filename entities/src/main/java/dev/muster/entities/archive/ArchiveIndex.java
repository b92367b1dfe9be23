package dev.muster.entities.archive;

import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The index of an archive. Only its newest block grows, and is written again for that, so the cost of a write does not
 * depend on the number of keys. Keys expire a block at a time.
 *
 * @param blocks oldest first
 */
@Pure
record ArchiveIndex(List<IndexBlock> blocks) {
    static final ArchiveIndex EMPTY = new ArchiveIndex(List.of());

    /** A block takes new keys for at most this fraction of the retention, so that it expires at a low rate too. */
    private static final int BLOCKS_PER_RETENTION = 4;

    ArchiveIndex {
        blocks = List.copyOf(blocks);
    }

    /** Returns the segments that may have a key with this hash, oldest first. Nearly always there is at most one. */
    List<Long> findSegments(long hash) {
        List<Long> segments = new ArrayList<>(0);
        blocks.forEach(block -> block.findSegments(hash, segments));
        return segments;
    }

    /** Returns the blocks whose replies are all older than a time. */
    ArchiveIndex expiredAt(long cutoffMillis) {
        return new ArchiveIndex(blocks.stream()
                .takeWhile(block -> block.isOlderThan(cutoffMillis))
                .toList());
    }

    ArchiveIndex without(ArchiveIndex expired) {
        return new ArchiveIndex(blocks.subList(expired.blocks.size(), blocks.size()));
    }

    int countKeysSince(long cutoffMillis) {
        int count = 0;
        for (IndexBlock block : blocks) {
            count += block.isOlderThan(cutoffMillis) ? 0 : block.keyCount();
        }
        return count;
    }

    /** Returns {@code Long.MIN_VALUE} if there is no key. */
    long latestFirstTriedMillis() {
        return blocks.stream()
                .mapToLong(IndexBlock::latestFirstTriedMillis)
                .max()
                .orElse(Long.MIN_VALUE);
    }

    /** Returns an index whose newest block has the given number and includes the segments. */
    ArchiveIndex plus(long number, List<IndexBlock.SegmentKeys> segments, Duration retention) {
        int addedKeys =
                segments.stream().mapToInt(segment -> segment.hashes().size()).sum();
        List<IndexBlock> next = new ArrayList<>(blocks);
        boolean extendsNewest = !blocks.isEmpty()
                && newest().keyCount() + addedKeys <= IndexBlock.MAX_KEYS
                && BlobNumbers.millisOf(number) - BlobNumbers.millisOf(newest().firstNumber())
                        < retention.toMillis() / BLOCKS_PER_RETENTION;
        IndexBlock base = extendsNewest ? next.remove(next.size() - 1) : IndexBlock.EMPTY;
        next.add(base.plus(number, segments));
        return new ArchiveIndex(next);
    }

    IndexBlock newest() {
        return blocks.get(blocks.size() - 1);
    }

    boolean hasBlock(long number) {
        return blocks.stream().anyMatch(block -> block.number() == number);
    }

    /** Encodes the newest block, with the numbers of the others. */
    byte[] encodeNewest() {
        return newest().encode(blocks.subList(0, blocks.size() - 1).stream()
                .map(IndexBlock::number)
                .toList());
    }
}
