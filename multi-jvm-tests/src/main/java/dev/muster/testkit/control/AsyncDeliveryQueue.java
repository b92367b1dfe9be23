package dev.muster.testkit.control;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Delivers items to a sink in order on a dedicated thread, so that producers never wait for the sink.
 *
 * <p>The queue holds at most {@link #MAX_ITEMS} items and {@link #MAX_BYTES} bytes. Beyond that, the oldest items are
 * dropped and replaced by a marker item that carries their count. Thread safe.
 *
 * @param <T> the type of the items
 */
public final class AsyncDeliveryQueue<T> implements AutoCloseable {
    public static final int MAX_ITEMS = 10_000;
    static final long MAX_BYTES = 16L * 1024 * 1024;

    /** Receives the items of the queue. */
    @FunctionalInterface
    public interface Sink<T> {
        /** Handles one item. An exception is printed and does not stop the delivery of later items. */
        void accept(T item) throws Exception;
    }

    private final String name;
    private final ToIntFunction<T> sizeInBytes;
    private final LongFunction<T> gapMarkerFactory;
    private final Sink<T> sink;
    private final Thread thread;
    private final ArrayDeque<T> pending = new ArrayDeque<>();
    private long pendingBytes;
    private long dropped;
    private boolean isSinkBusy;
    private boolean isClosed;

    /**
     * Creates a queue; call {@link #start} to begin delivering.
     *
     * @param name identifies the queue in messages and in the thread's name
     * @param sizeInBytes returns the size of an item
     * @param gapMarkerFactory creates the item that replaces a given number of dropped items
     */
    public AsyncDeliveryQueue(
            String name, ToIntFunction<T> sizeInBytes, LongFunction<T> gapMarkerFactory, Sink<T> sink) {
        this.name = name;
        this.sizeInBytes = sizeInBytes;
        this.gapMarkerFactory = gapMarkerFactory;
        this.sink = sink;
        this.thread = new Thread(this::runDeliveryLoop, "muster-testkit " + name);
        thread.setDaemon(true);
    }

    public AsyncDeliveryQueue<T> start() {
        thread.start();
        return this;
    }

    /** Adds an item, or ignores it if the queue is closed. */
    public synchronized void offer(T item) {
        if (isClosed) {
            return;
        }
        pending.add(item);
        pendingBytes += sizeInBytes.applyAsInt(item);
        while (pending.size() > MAX_ITEMS || pendingBytes > MAX_BYTES) {
            pendingBytes -= sizeInBytes.applyAsInt(pending.remove());
            dropped++;
        }
        notifyAll();
    }

    private void runDeliveryLoop() {
        for (T item = awaitNextItem(); item != null; item = awaitNextItem()) {
            try {
                sink.accept(item);
            } catch (Exception | Error failure) { // A failure in the user's listener must not block later items.
                System.err.println(name + ": " + failure);
            }
        }
    }

    /**
     * Blocks until an item is available. Returns null when the queue is closed and empty, or the thread is interrupted.
     */
    private synchronized @Nullable T awaitNextItem() {
        isSinkBusy = false;
        notifyAll();
        try {
            while (pending.isEmpty() && dropped == 0 && !isClosed) {
                wait();
            }
        } catch (InterruptedException interrupted) {
            return null;
        }
        isSinkBusy = !pending.isEmpty() || dropped > 0;
        return dropped > 0 ? takeGapMarker() : takeFirst();
    }

    private T takeGapMarker() {
        T item = gapMarkerFactory.apply(dropped);
        dropped = 0;
        return item;
    }

    private @Nullable T takeFirst() {
        T item = pending.poll();
        pendingBytes -= item == null ? 0 : sizeInBytes.applyAsInt(item);
        return item;
    }

    /** Waits until the sink has handled all items or the timeout elapses. */
    public synchronized void flush(Duration timeout) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        while (isSinkBusy || !pending.isEmpty() || dropped > 0) {
            long remainingNanos = deadlineNanos - System.nanoTime();
            if (remainingNanos <= 0) {
                return;
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        }
    }

    /** Stops accepting items. Items that are already queued are still delivered. */
    @Override
    public synchronized void close() {
        isClosed = true;
        notifyAll();
    }
}
