package dev.muster.testkit.control;

import java.io.Serializable;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Pushes events from a forked JVM to the test that forked it; for code that runs there: targets, entities, remote calls.
 *
 * <p>A forked JVM has one conductor and so one way to push, which is why this is static: code that is made deep in a node
 * needs no handle. Safe to call from any thread; never waits.
 */
public final class EventPusher {
    /** The most bytes that one event may take, serialized. */
    public static final int MAX_EVENT_BYTES = 64 * 1024;

    private static final AtomicReference<@Nullable AsyncDeliveryQueue<ConductorFrame>> QUEUE = new AtomicReference<>();

    private EventPusher() {}

    /**
     * Pushes {@code value} with the time of this call; it is written down before this returns, so it may change after.
     * Events arrive in the order pushed. If the test takes them too slowly, the oldest of 10 000 are dropped, and a
     * {@link DroppedEvents} tells how many. In a JVM that no conductor forked this does nothing.
     *
     * @throws RefusedCallException if the value, or something in it, is not serializable, or takes more than
     *     {@link #MAX_EVENT_BYTES}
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

    /** Where the events of this JVM go from now on. */
    public static AsyncDeliveryQueue<ConductorFrame> connect(ControlChannel channel) {
        AsyncDeliveryQueue<ConductorFrame> queue = new AsyncDeliveryQueue<>(
                "events", frame -> frame.content().length, ConductorFrame::droppedEventsMarker, channel::write);
        QUEUE.set(queue.start());
        return queue;
    }
}
