package dev.muster.runtime.timeline;

import dev.muster.membership.Subscription;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.ListenerQueue;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * An in-memory log of the last {@value #CAPACITY} events on one node. Muster records membership changes, downing
 * decisions and shard moves, and an application may record its own events. The console shows the most recent ones.
 *
 * <p>When the log is full, the oldest event is discarded. A reader can detect this from a gap in the sequence numbers.
 * This class is thread safe.
 */
public final class Timeline {
    /** The maximum number of events that are retained. */
    public static final int CAPACITY = 1024;

    private final Clock clock;
    private final ApplicationCode applicationCode;

    @GuardedBy("this")
    private final ArrayDeque<Event> ring = new ArrayDeque<>(CAPACITY);

    private final CopyOnWriteArrayList<ListenerQueue<Event>> listeners = new CopyOnWriteArrayList<>();

    @GuardedBy("this")
    private long lastSequence;

    /** Creates an empty timeline that takes its timestamps from {@code clock}. */
    @Internal
    public Timeline(Clock clock, ApplicationCode applicationCode) {
        this.clock = clock;
        this.applicationCode = applicationCode;
    }

    /**
     * Appends an event and queues it for all subscribers, which see events in sequence order.
     *
     * @param kind a short lower-case category to filter by
     * @param text a human-readable description on one line
     * @return the recorded event
     * @throws IllegalArgumentException if {@code kind} is blank
     */
    public synchronized Event record(String kind, String text) {
        Event event = new Event(lastSequence + 1, clock.instant(), kind, text);
        lastSequence = event.sequence();
        if (ring.size() == CAPACITY) {
            ring.removeFirst();
        }
        ring.addLast(event);
        listeners.forEach(queue -> queue.add(event));
        return event;
    }

    /**
     * Returns the retained events whose sequence number is greater than {@code sequence}, oldest first. Pass 0 to get
     * all of them.
     */
    public synchronized List<Event> since(long sequence) {
        return ring.stream().filter(event -> event.sequence() > sequence).toList();
    }

    /**
     * Subscribes to future events. Whatever the listener throws is logged, and the subscription continues. A listener
     * that is 10,000 events behind skips the older half of them.
     *
     * @param listener called with one event at a time, on a thread that it may block
     * @return a subscription to close in order to unsubscribe
     */
    public Subscription subscribe(Consumer<Event> listener) {
        ListenerQueue<Event> queue =
                applicationCode.newListenerQueue("A timeline subscriber", listener, ListenerQueue::newerHalf);
        listeners.add(queue);
        return () -> {
            queue.close();
            listeners.remove(queue);
        };
    }
}
