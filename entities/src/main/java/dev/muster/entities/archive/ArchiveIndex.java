package dev.muster.entities.archive;

import dev.muster.entities.archive.IndexBlock.Addition;
import dev.muster.entities.archive.IndexBlock.Batch;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The index of an archive. Only its newest block grows, and is written again for that, so the cost of a write does not
 * depend on the number of keys. Marks are deleted a block at a time.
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

    /** Returns the batches that have a mark, oldest first. Nearly always there is at most one. */
    List<Batch> find(long mark) {
        List<Batch> batches = new ArrayList<>(0);
        blocks.forEach(block -> block.find(mark, batches));
        return batches;
    }

    /** Returns the number of keys in the blocks whose {@linkplain IndexBlock#latest latest batch} meets a condition. */
    int countKeys(Predicate<Batch> condition) {
        int count = 0;
        for (IndexBlock block : blocks) {
            count += condition.test(block.latest()) ? block.keyCount() : 0;
        }
        return count;
    }

    /** Returns the highest segment and the latest times of all blocks. */
    Batch latest() {
        return blocks.stream().map(IndexBlock::latest).reduce(Batch.NONE, Batch::max);
    }

    /** Returns an index with more batches. The newest block, and each other that has changed, has a new number. */
    ArchiveIndex plus(List<Addition> additions, Duration markRetention, LongSupplier numbers) {
        List<IndexBlock> next = new ArrayList<>(blocks);
        long number = numbers.getAsLong();
        for (Addition added : additions.isEmpty() ? List.of(new Addition(Batch.NONE, new long[0])) : additions) {
            IndexBlock newest = next.isEmpty() ? IndexBlock.EMPTY : next.get(next.size() - 1);
            if (!next.isEmpty() && newest.accepts(added, markRetention.toMillis() / BLOCKS_PER_RETENTION)) {
                next.set(next.size() - 1, newest.plus(number, added));
            } else {
                number = newest.number() == number ? numbers.getAsLong() : number;
                next.add(IndexBlock.EMPTY.plus(number, added));
            }
        }
        return new ArchiveIndex(next);
    }

    /**
     * Returns the blocks to delete: those whose marks have expired, and the oldest ones without replies while there are too
     * many keys. The newest block stays, because it lists the others.
     */
    ArchiveIndex findObsolete(long markCutoffMillis, Predicate<Batch> hasReplies) {
        List<IndexBlock> obsolete = new ArrayList<>();
        int keys = countKeys(latest -> true);
        for (IndexBlock block : blocks.subList(0, blocks.size() - 1)) {
            if (block.latest().usedAtMillis() < markCutoffMillis
                    || (keys > ReplyRetention.MAX_ARCHIVED_KEYS && !hasReplies.test(block.latest()))) {
                obsolete.add(block);
                keys -= block.keyCount();
            }
        }
        return new ArchiveIndex(obsolete);
    }

    /** Returns the blocks that another index does not have. */
    ArchiveIndex without(ArchiveIndex other) {
        return new ArchiveIndex(
                blocks.stream().filter(block -> !other.blocks.contains(block)).toList());
    }

    List<Long> numbers() {
        return blocks.stream().map(IndexBlock::number).toList();
    }

    /** Encodes one of the blocks, with the numbers of those before it. */
    byte[] encode(IndexBlock block) {
        return block.encode(numbers().subList(0, blocks.indexOf(block)));
    }
}
