package dev.muster.testkit.process;

import dev.muster.testkit.control.AsyncDeliveryQueue;
import dev.muster.testkit.control.ConductorFrame;
import dev.muster.testkit.control.ControlSerializer;
import dev.muster.testkit.control.EventListener;
import dev.muster.testkit.control.PushedEvent;
import dev.muster.testkit.stall.StallReport;
import dev.muster.testkit.stall.StallTicker;
import java.io.IOException;
import java.io.Serializable;

/**
 * Dispatches the unsolicited frames of one process. Heartbeats and stalls go to the stall monitor immediately, and
 * events go to their listener on another thread.
 */
final class ProcessEventDispatcher implements AutoCloseable {
    private final String name;
    private final StallTicker.Listener stallListener;
    private final EventListener listener;
    private final AsyncDeliveryQueue<ConductorFrame> queue;

    ProcessEventDispatcher(JvmLaunchSpec launch, StallTicker.Listener stallListener) {
        this.name = launch.name();
        this.stallListener = stallListener;
        this.listener = launch.eventListener();
        queue = new AsyncDeliveryQueue<>(
                "events of " + name,
                frame -> frame.content().length,
                ConductorFrame::droppedEventsMarker,
                this::deliver);
    }

    void start() {
        queue.start();
    }

    /** Dispatches the frame and returns true, or returns false if it is a request or a reply. */
    boolean tryDispatch(ConductorFrame frame) throws IOException, ClassNotFoundException {
        switch (frame.kind()) {
            case BEAT -> stallListener.onHeartbeat(frame.number());
            case STALLED -> {
                reportStall(frame);
                queue.offer(frame);
            }
            case EVENT -> queue.offer(frame);
            case START, CALL, STOP, RETURNED, FAILED -> {
                return false;
            }
        }
        return true;
    }

    private void reportStall(ConductorFrame frame) throws IOException, ClassNotFoundException {
        if (!(ControlSerializer.deserialize(frame.content()) instanceof StallReport stallReport)) {
            throw new IOException("Malformed stall report from " + name);
        }
        stallListener.onStall(stallReport.startNanos(), stallReport.lengthNanos());
    }

    private void deliver(ConductorFrame frame) throws IOException, ClassNotFoundException {
        if (ControlSerializer.deserialize(frame.content()) instanceof Serializable value) {
            notifyListener(new PushedEvent(name, frame.number(), value));
        }
    }

    /** Contains exceptions, so that a failing listener still receives later events. */
    private void notifyListener(PushedEvent event) {
        try {
            listener.onEvent(event);
        } catch (RuntimeException | AssertionError failure) {
            System.err.println("The event listener of " + name + " failed on " + event + ": " + failure);
        }
    }

    @Override
    public void close() {
        queue.close();
    }
}
