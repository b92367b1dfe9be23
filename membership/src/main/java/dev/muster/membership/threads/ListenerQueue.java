package dev.muster.membership.threads;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The events that wait for one listener of the {@link ApplicationCode}. Adding one never blocks. Thread safe. */
public final class ListenerQueue<T> {
    /** The length at which the queue is shortened, unless it could not be shortened to half of that before. */
    public static final int MAX_EVENTS = 10_000;

    private static final Logger LOG = OneLineLogger.of(ListenerQueue.class);

    private final String subject;
    private final Executor executor;
    private final Consumer<T> listener;
    private final UnaryOperator<List<T>> shorten;

    @GuardedBy("this")
    private Queue<T> events = new ArrayDeque<>();

    @GuardedBy("this")
    private int limit = MAX_EVENTS;

    /** The events that the listener has missed since its queue was last empty. */
    @GuardedBy("this")
    private long skippedCount;

    @GuardedBy("this")
    private boolean isDelivering;

    @GuardedBy("this")
    private boolean isClosed;

    ListenerQueue(String subject, Executor executor, Consumer<T> listener, UnaryOperator<List<T>> shorten) {
        this.subject = subject;
        this.executor = executor;
        this.listener = listener;
        this.shorten = shorten;
    }

    /** Shortens a queue by dropping its older half. */
    public static <T> List<T> newerHalf(List<T> events) {
        return events.subList(events.size() / 2, events.size());
    }

    public synchronized void add(T event) {
        if (isClosed) {
            return;
        }
        events.add(event);
        if (events.size() > limit) {
            shorten();
        }
        if (!isDelivering) {
            isDelivering = true;
            executor.execute(this::deliver);
        }
    }

    /** Drops the waiting events and all later ones. A call that is in progress continues. */
    public synchronized void close() {
        isClosed = true;
        events.clear();
    }

    @GuardedBy("this")
    private void shorten() {
        int before = events.size();
        events = new ArrayDeque<>(shorten.apply(List.copyOf(events)));
        limit = Math.max(MAX_EVENTS, 2 * events.size());
        if (skippedCount == 0 && events.size() < before) {
            LOG.warn("{} is {} events behind and will skip some. Check whether it is blocked", subject, before);
        }
        skippedCount += before - events.size();
    }

    private void deliver() {
        for (T event = takeNext(); event != null; event = takeNext()) {
            listener.accept(event);
            Thread.interrupted(); // The listener may have left the flag set.
        }
    }

    private synchronized @Nullable T takeNext() {
        T next = events.poll();
        isDelivering = next != null;
        if (next == null && skippedCount > 0) {
            LOG.info("{} has caught up, and has skipped {} events", subject, skippedCount);
            skippedCount = 0;
        }
        return next;
    }
}
