package dev.muster.testkit;

import dev.muster.testkit.control.PushedEvent;
import dev.muster.testkit.history.Event;
import dev.muster.testkit.history.History;
import dev.muster.testkit.process.JvmLaunchSpec;

/** All that is written down of one test while it runs. Thread safe. */
final class TestRecorder {
    private final long beginNanos;
    private final History history;
    private final NodeEventLog events = new NodeEventLog();
    private final TestTimeline timeline;

    TestRecorder(long beginNanos, History history) {
        this.beginNanos = beginNanos;
        this.history = history;
        this.timeline = new TestTimeline(beginNanos);
    }

    /** When the test began. */
    long beginNanos() {
        return beginNanos;
    }

    NodeEventLog events() {
        return events;
    }

    TestTimeline timeline() {
        return timeline;
    }

    History history() {
        return history;
    }

    /** The kit does something, now. */
    void recordAction(String text) {
        timeline.addAction(System.nanoTime(), text);
    }

    /** Listens to a JVM of {@code node} that is about to be launched. */
    JvmLaunchSpec withListeners(String node, JvmLaunchSpec launch) {
        int launchNumber = events.registerLaunch(node);
        return launch.withOutputListener(timeline::addOutput).withEventListener(event -> onEvent(launchNumber, event));
    }

    private void onEvent(int launchNumber, PushedEvent pushed) {
        ClusterEvent event = new ClusterEvent(pushed.process(), pushed.nodeNanos(), pushed.value());
        timeline.addEvent(event);
        if (pushed.value() instanceof Event.Observation observation) {
            history.observed(observation);
        }
        if (event.is(NodeTerminated.class)) {
            history.nodeEnded(event.node(), event.nanos());
        }
        events.add(launchNumber, event);
    }

    /** The JVM of {@code node} is to end now, by a kill or a stop that began at {@code nanos}. */
    void recordNodeExit(String node, long nanos) {
        history.nodeEnded(node, nanos);
    }
}
