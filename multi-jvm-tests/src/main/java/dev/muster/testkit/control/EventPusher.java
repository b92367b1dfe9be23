package dev.muster.testkit.control;

import java.io.Serializable;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Pushes events from a forked JVM to the test that forked it.
 *
 * <p>A forked JVM has exactly one conductor, so this class is static, and code deep inside a node needs no handle to
 * use it. It is thread safe and never blocks.
 */
public final class EventPusher {
    /** The maximum serialized size of one event. */
    public static final int MAX_EVENT_BYTES = 64 * 1024;

    private static final AtomicReference<@Nullable AsyncDeliveryQueue<ConductorFrame>> QUEUE = new AtomicReference<>();

    private EventPusher() {}

    /**
     * Pushes {@code value} with the current time. The value is serialized before this method returns, so it may be
     * modified afterward. Events arrive in order. If more than 10,000 are queued, the oldest are replaced by a
     * {@link DroppedEvents}. In a JVM that was not forked by a conductor, this method does nothing.
     *
     * @throws RefusedCallException if the value is not serializable or exceeds {@link #MAX_EVENT_BYTES}
     */
    public static void push(Serializable value) {
        AsyncDeliveryQueue<ConductorFrame> queue = QUEUE.get();
        if (queue == null) {
            return;
        }
        byte[] bytes = ControlSerializer.serialize(value, "an event");
        if (bytes.length > MAX_EVENT_BYTES) {
            throw new RefusedCallException(
                    "an event must take at most " + MAX_EVENT_BYTES + " bytes, took " + bytes.length);
        }
        queue.offer(new ConductorFrame(ConductorFrame.Kind.EVENT, System.nanoTime(), bytes));
    }

    /** Sends all future events of this JVM over {@code channel}, and returns the queue that buffers them. */
    public static AsyncDeliveryQueue<ConductorFrame> connect(ControlChannel channel) {
        AsyncDeliveryQueue<ConductorFrame> queue = new AsyncDeliveryQueue<>(
                "events", frame -> frame.content().length, ConductorFrame::droppedEventsMarker, channel::write);
        QUEUE.set(queue.start());
        return queue;
    }
}
