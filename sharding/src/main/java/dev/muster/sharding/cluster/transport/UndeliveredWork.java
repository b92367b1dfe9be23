package dev.muster.sharding.cluster.transport;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the items of one stream that have not been acknowledged, and that nobody would send again or miss: tells, the
 * asks of entities, and returned requests. A leaving node waits for just these, because other traffic may never pause.
 *
 * <p>Any thread may add items and read the count. Only the send task calls the other methods.
 */
final class UndeliveredWork {
    private final AtomicInteger count = new AtomicInteger();

    /** The batches in flight that contain such items, oldest first. The window bounds them. */
    private final Deque<Batch> inFlight = new ArrayDeque<>(0);

    private static final class Batch {
        private final long number;
        private int items;
        private int tells;

        Batch(long number) {
            this.number = number;
        }
    }

    private static boolean isWork(StreamItem item) {
        return item instanceof StreamItem.Request request ? request.delivery().outlivesSender() : isTell(item);
    }

    private static boolean isTell(StreamItem item) {
        return item instanceof StreamItem.Request request
                ? request.delivery().replyTo().isOneWay()
                : item instanceof StreamItem.HandedBack returned && returned.isTell();
    }

    int count() {
        return count.get();
    }

    void onQueued(StreamItem item) {
        if (isWork(item)) {
            count.incrementAndGet();
        }
    }

    void onDiscarded(StreamItem item) {
        if (isWork(item)) {
            count.decrementAndGet();
        }
    }

    void onSent(StreamItem item, long batchNumber) {
        if (isWork(item)) {
            if (inFlight.isEmpty() || inFlight.getLast().number != batchNumber) {
                inFlight.add(new Batch(batchNumber));
            }
            inFlight.getLast().items++;
            inFlight.getLast().tells += isTell(item) ? 1 : 0;
        }
    }

    /** Forgets the batches up to the given one, and returns the number of tells in them. */
    int removeUpTo(long batchNumber) {
        int tells = 0;
        while (!inFlight.isEmpty() && inFlight.getFirst().number <= batchNumber) {
            Batch batch = inFlight.remove();
            count.addAndGet(-batch.items);
            tells += batch.tells;
        }
        return tells;
    }
}
