package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.watch.PollResult;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Update;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The shared feed of an entity's events or a topic's messages. It stays at the head of the source, however slow its
 * subscribers are, and keeps the latest batches for those that lag a little.
 *
 * <p>A subscriber that is further behind, or that resumes from a position, catches up with single reads from the owner.
 * A feed has one such read in flight at a time, and its result serves every waiting subscriber that it covers.
 */
final class SequenceFeed<T> extends SharedFeed<Update<T>> {
    private static final int MAX_RECENT_BATCHES = 256;
    private static final long MAX_RECENT_BYTES = 1 << 20;

    private final BiFunction<FeedPosition, PollResult.Entry, Update<T>> decoder;
    private final Deque<Batch<T>> recent = new ArrayDeque<>();
    private final Set<FeedSubscription<Update<T>>> catchingUp = new LinkedHashSet<>();
    private long recentBytes;
    private long epoch;
    private long position = WatchKey.NO_POSITION;
    private long moveCount;
    private long erasureCount;

    @GuardedBy("this")
    private boolean isReading;

    @GuardedBy("this")
    private int readFailures;

    SequenceFeed(
            PollTarget target,
            Subscriptions.Source source,
            BiFunction<FeedPosition, PollResult.Entry, Update<T>> decoder) {
        super(target, source);
        this.decoder = decoder;
    }

    @Override
    WatchKey nextPoll(long feedId, boolean isImmediate) {
        return new WatchKey(feedId, epoch, position, isImmediate);
    }

    /**
     * Starting a moment early misses nothing, whereas a later poll could be overtaken by the subscriber's own write.
     */
    @Override
    boolean canJoinPollInFlight(Cursor cursor) {
        return true;
    }

    @Override
    Runnable prepare(WatchKey poll, PollResult result) {
        Batch<T> batch = Batch.decode(poll, result, decoder);
        return () -> {
            boolean isMoved = batch.epoch() != epoch || batch.upTo() != position;
            // The events of an erased entity must not be served from memory to subscribers that come later.
            if (batch.gap() == Update.GapReason.UNKNOWN_POSITION
                    || batch.gap() == Update.GapReason.ERASED
                    || subscribers().stream().allMatch(subscription -> isAtFeed(subscription.cursor()))) {
                recent.clear();
                recentBytes = 0;
            }
            if (batch.gap() == Update.GapReason.ERASED) {
                erasureCount++;
                subscribers().forEach(subscription -> subscription.cursor().batch = null);
            }
            if (isMoved && position != WatchKey.NO_POSITION) {
                remember(batch);
            }
            moveCount += isMoved ? 1 : 0;
            epoch = batch.epoch();
            position = batch.upTo();
            chargeBatches();
        };
    }

    private void remember(Batch<T> batch) {
        recent.add(batch);
        recentBytes += batch.bytes();
        while (recent.size() > 1 && (recent.size() > MAX_RECENT_BATCHES || recentBytes > MAX_RECENT_BYTES)) {
            recentBytes -= recent.remove().bytes();
        }
    }

    /**
     * Charges the recent batches, and those that subscribers are in the middle of. Without room, only the newest batch
     * and those of subscribers with demand stay. The others are read from the owner again when they are needed.
     */
    private void chargeBatches() {
        if (isClosed()) {
            return;
        }
        long limit = bufferMemory().cacheLimit();
        long bytes = estimateBatches();
        if (bytes > limit) {
            for (FeedSubscription<Update<T>> subscription : subscribers()) {
                if (!subscription.hasDemand()) {
                    subscription.cursor().batch = null;
                }
            }
            for (bytes = estimateBatches(); bytes > limit && recent.size() > 1; ) {
                Batch<T> oldest = recent.remove();
                recentBytes -= oldest.bytes();
                bytes -= oldest.estimatedBytes();
            }
            bytes = estimateBatches();
        }
        bufferMemory().resize(bytes);
    }

    private long estimateBatches() {
        Set<Batch<?>> distinct = Collections.newSetFromMap(new IdentityHashMap<>(recent.size() + 1));
        distinct.addAll(recent);
        for (FeedSubscription<Update<T>> subscription : subscribers()) {
            if (subscription.cursor().batch != null) {
                distinct.add(subscription.cursor().batch);
            }
        }
        long bytes = 0;
        for (Batch<?> batch : distinct) {
            bytes += batch.estimatedBytes();
        }
        return bytes;
    }

    private boolean isAtFeed(Cursor cursor) {
        return cursor.epoch == epoch && cursor.position == position;
    }

    @Override
    void onReady(Cursor cursor, PollResult result) {
        if (!cursor.isResumed) {
            cursor.epoch = result.epoch();
            cursor.position = result.head();
        } else if (cursor.takesEpochOfOwner) {
            cursor.epoch = result.epoch();
        }
    }

    @Override
    void onRemoved(FeedSubscription<Update<T>> subscription) {
        catchingUp.remove(subscription);
    }

    @Override
    @Nullable
    Update<T> next(FeedSubscription<Update<T>> subscription) {
        Cursor cursor = subscription.cursor();
        if (!cursor.hasStarted && !cursor.isResumed) {
            cursor.hasStarted = true;
            return new Update.Started<>(new FeedPosition(cursor.epoch, cursor.position));
        }
        for (Batch<T> batch = findBatch(cursor); batch != null; batch = findBatch(cursor)) {
            catchingUp.remove(subscription);
            cursor.idleAtMove = -1;
            Update<T> update = batch.advance(cursor);
            cursor.batch = cursor.epoch == batch.epoch() && cursor.position < batch.upTo() ? batch : null;
            if (update instanceof Update.Gap<T> gap) {
                registry().onGap(gap.reason());
            }
            if (update != null) {
                return update;
            }
        }
        if (!isAtFeed(cursor) && cursor.idleAtMove != moveCount) {
            catchingUp.add(subscription);
            readNext();
        }

        return null;
    }

    @SuppressWarnings("unchecked") // Only this feed sets the batch of its subscribers' cursors.
    private @Nullable Batch<T> findBatch(Cursor cursor) {
        if (cursor.batch != null && cursor.batch.covers(cursor)) {
            return (Batch<T>) cursor.batch;
        }
        cursor.batch = null;
        for (Iterator<Batch<T>> newestFirst = recent.descendingIterator();
                newestFirst.hasNext() && !isAtFeed(cursor); ) {
            Batch<T> batch = newestFirst.next();
            if (batch.covers(cursor)) {
                return batch;
            }
        }
        return null;
    }

    /** Starts a read for the subscriber that has waited longest, unless one is in flight. */
    private synchronized void readNext() {
        if (isReading || catchingUp.isEmpty()) {
            return;
        }
        isReading = true;
        Cursor cursor = catchingUp.iterator().next().cursor();
        WatchKey key = new WatchKey(WatchKey.NO_FEED, cursor.epoch, cursor.position, true);
        long moveCountAtStart = moveCount;
        long erasureCountAtStart = erasureCount;
        send(
                key,
                result -> onRead(Batch.decode(key, result, decoder), moveCountAtStart, erasureCountAtStart),
                failure -> onReadFailed(key, failure));
    }

    private synchronized void onRead(Batch<T> batch, long moveCountAtStart, long erasureCountAtStart) {
        isReading = false;
        readFailures = 0;
        if (erasureCount != erasureCountAtStart) { // The batch may hold erased events.
            readNext();
            return;
        }
        for (FeedSubscription<Update<T>> subscription : List.copyOf(catchingUp)) {
            Cursor cursor = subscription.cursor();
            boolean isCovered = batch.covers(cursor);
            if (isCovered || isAt(cursor, batch.poll())) {
                catchingUp.remove(subscription);
                cursor.batch = isCovered ? batch : null;
                cursor.idleAtMove = isCovered ? -1 : moveCountAtStart;
                subscription.signal();
            }
        }
        chargeBatches();
        readNext();
    }

    private static boolean isAt(Cursor cursor, WatchKey read) {
        return cursor.epoch == read.epoch() && cursor.position == read.position();
    }

    /** The subscribers that needed the read go to the end of the queue, so that they cannot hold up the others. */
    private synchronized void onReadFailed(WatchKey key, Throwable failure) {
        for (FeedSubscription<Update<T>> subscription : List.copyOf(catchingUp)) {
            if (isAt(subscription.cursor(), key)) {
                catchingUp.remove(subscription);
                if (isPermanent(failure)) {
                    subscription.fail(failure);
                } else {
                    catchingUp.add(subscription);
                }
            }
        }
        retryLater(++readFailures, this::resumeReading);
    }

    private synchronized void resumeReading() {
        isReading = false;
        readNext();
    }
}
