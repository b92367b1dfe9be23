package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.watch.PollResult;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Update;
import dev.muster.sharding.Update.GapReason;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A decoded {@link PollResult}, which any number of subscribers read. Immutable.
 *
 * @param poll the poll that it answers
 * @param updates the items in order, and a gap in place of each one that cannot be decoded
 */
record Batch<T>(
        WatchKey poll,
        long epoch,
        long after,
        long upTo,
        @Nullable GapReason gap,
        List<Update<T>> updates,
        long bytes) {
    private static final int OVERHEAD_BYTES = 160;
    private static final int UPDATE_OVERHEAD_BYTES = 80;

    /** Estimates the size in memory, of which {@link #bytes} is only the encoded values. */
    long estimatedBytes() {
        return OVERHEAD_BYTES + bytes + (long) updates.size() * UPDATE_OVERHEAD_BYTES;
    }

    static <T> Batch<T> decode(
            WatchKey poll, PollResult result, BiFunction<FeedPosition, PollResult.Entry, Update<T>> decoder) {
        List<Update<T>> updates = new ArrayList<>(result.entries().size());
        long bytes = 0;
        for (PollResult.Entry entry : result.entries()) {
            updates.add(decoder.apply(new FeedPosition(result.epoch(), entry.sequenceNr()), entry));
            bytes += entry.value().cbor().size() + ContextText.estimateBytes(entry.context());
        }
        return new Batch<>(poll, result.epoch(), result.after(), result.upTo(), result.gap(), updates, bytes);
    }

    /** Returns whether this batch moves a cursor forward. */
    boolean covers(Cursor cursor) {
        return isBeforeRange(cursor) || (cursor.epoch == epoch && after <= cursor.position && cursor.position < upTo);
    }

    /** Returns whether a cursor is at the poll's position, or among the entries that were missing after it. */
    private boolean isBeforeRange(Cursor cursor) {
        if (cursor.epoch != poll.epoch() || (poll.epoch() == epoch && poll.position() == after)) {
            return false;
        }
        return cursor.position == poll.position()
                || (cursor.epoch == epoch && poll.position() < cursor.position && cursor.position < after);
    }

    /** Advances a cursor that this batch covers, and returns the element that it has passed, if there was one. */
    @Nullable
    Update<T> advance(Cursor cursor) {
        if (isBeforeRange(cursor)) {
            cursor.epoch = epoch;
            cursor.position = after;
            return gap == null ? null : new Update.Gap<>(new FeedPosition(epoch, after), gap);
        }
        int index = indexAfter(cursor.position);
        if (index == updates.size()) {
            cursor.position = upTo;
            return null;
        }
        Update<T> update = updates.get(index);
        cursor.position = update.position().sequenceNr();
        return update;
    }

    private int indexAfter(long sequenceNr) {
        int low = 0;
        int high = updates.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (updates.get(middle).position().sequenceNr() <= sequenceNr) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
