package dev.muster.testkit.control;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Hands items to a sink in their order, by a thread of its own, so that whoever has them never waits for the sink.
 *
 * <p>At most {@link #MAX_ITEMS} items and {@link #MAX_BYTES} bytes wait; beyond that the oldest are dropped and counted,
 * and an item that tells the count takes their place. Safe to use from several threads.
 *
 * @param <T> the items
 */
public final class AsyncDeliveryQueue<T> implements AutoCloseable {
    public static final int MAX_ITEMS = 10_000;
    static final long MAX_BYTES = 16L * 1024 * 1024;

    /** Where items go. */
    @FunctionalInterface
    public interface Sink<T> {
        /** Takes one; an exception is reported, and the next item comes all the same. */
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
     * @param name what is delivered, for messages and the thread's name
     * @param sizeInBytes the bytes that an item holds
     * @param gapMarkerFactory the item that stands for a number of dropped ones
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

    /** Adds an item; after {@link #close} it is ignored. */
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
            } catch (Exception | Error failure) { // of the user's listener: the rest must still arrive
                System.err.println(name + ": " + failure);
            }
        }
    }

    /** The next item once there is one, or null when there will be none. */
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

    /** Waits until the sink has taken all, but not longer than {@code timeout}. */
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

    /** Takes nothing more; what waits is still delivered. */
    @Override
    public synchronized void close() {
        isClosed = true;
        notifyAll();
    }
}
