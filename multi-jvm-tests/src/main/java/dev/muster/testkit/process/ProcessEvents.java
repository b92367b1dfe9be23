package dev.muster.testkit.process;

import dev.muster.testkit.control.Delivery;
import dev.muster.testkit.control.EventListener;
import dev.muster.testkit.control.Frame;
import dev.muster.testkit.control.PushedEvent;
import dev.muster.testkit.control.Serialized;
import dev.muster.testkit.stall.Stalled;
import dev.muster.testkit.stall.Ticker;
import java.io.IOException;
import java.io.Serializable;

/** Takes what one process tells of its own accord: beats and stalls at once, events to their listener in another thread. */
final class ProcessEvents implements AutoCloseable {
    private final String name;
    private final Ticker.Listener stalls;
    private final EventListener listener;
    private final Delivery<Frame> delivery;

    ProcessEvents(Launch launch, Ticker.Listener stalls) {
        this.name = launch.name();
        this.stalls = stalls;
        this.listener = launch.events();
        delivery = new Delivery<>("events of " + name, frame -> frame.content().length, Frame::gap, this::deliver);
    }

    void begin() {
        delivery.start();
    }

    /** Whether the frame was for here. */
    boolean take(Frame frame) throws IOException, ClassNotFoundException {
        switch (frame.kind()) {
            case BEAT -> stalls.beat(frame.call());
            case STALLED -> {
                report(frame);
                delivery.offer(frame);
            }
            case EVENT -> delivery.offer(frame);
            case START, CALL, STOP, RETURNED, FAILED -> {
                return false;
            }
        }
        return true;
    }

    private void report(Frame frame) throws IOException, ClassNotFoundException {
        if (!(Serialized.valueOf(frame.content()) instanceof Stalled stalled)) {
            throw new IOException("malformed stall of " + name);
        }
        stalls.stalled(stalled.fromNanos(), stalled.lengthNanos());
    }

    private void deliver(Frame frame) throws IOException, ClassNotFoundException {
        if (Serialized.valueOf(frame.content()) instanceof Serializable value) {
            tell(new PushedEvent(name, frame.call(), value));
        }
    }

    /** A listener that throws must not miss the next event. */
    private void tell(PushedEvent event) {
        try {
            listener.event(event);
        } catch (RuntimeException | AssertionError failure) {
            System.err.println("the listener to events of " + name + " failed at " + event + ": " + failure);
        }
    }

    @Override
    public void close() {
        delivery.close();
    }
}
