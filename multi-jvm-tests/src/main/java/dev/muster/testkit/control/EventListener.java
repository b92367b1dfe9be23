package dev.muster.testkit.control;

/** Receives the events that a forked process pushes. */
@FunctionalInterface
public interface EventListener {
    EventListener NO_OP = event -> {};

    /**
     * Handles one event. Each process has a dedicated thread that delivers its events in order, so the listener may
     * call back into that process. Events of different processes are delivered concurrently. A listener that falls
     * 10,000 events behind loses the oldest and receives a {@link DroppedEvents} instead.
     */
    void onEvent(PushedEvent event);
}
