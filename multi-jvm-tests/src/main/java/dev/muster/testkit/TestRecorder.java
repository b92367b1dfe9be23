package dev.muster.testkit;

import dev.muster.testkit.control.PushedEvent;
import dev.muster.testkit.formation.NodeTerminated;
import dev.muster.testkit.history.Event;
import dev.muster.testkit.history.History;
import dev.muster.testkit.monitor.ClusterMonitor;
import dev.muster.testkit.monitor.NodeReport;
import dev.muster.testkit.process.JvmLaunchSpec;

/** Records the events, timeline and history of one test run. Thread safe. */
final class TestRecorder {
    private final long beginNanos;
    private final History history;
    private final NodeEventLog events = new NodeEventLog();
    private final TestTimeline timeline;
    private final ClusterMonitor monitor;

    TestRecorder(long beginNanos, History history) {
        this.beginNanos = beginNanos;
        this.history = history;
        this.timeline = new TestTimeline(beginNanos);
        this.monitor = new ClusterMonitor(beginNanos);
    }

    long beginNanos() {
        return beginNanos;
    }

    NodeEventLog events() {
        return events;
    }

    TestTimeline timeline() {
        return timeline;
    }

    ClusterMonitor monitor() {
        return monitor;
    }

    History history() {
        return history;
    }

    /** Adds an action of the kit to the timeline, at the current time. */
    void recordAction(String text) {
        timeline.addAction(System.nanoTime(), text);
    }

    /** Returns {@code launch} with listeners that record the output and events of the JVM that is about to start. */
    JvmLaunchSpec withListeners(String node, JvmLaunchSpec launch) {
        int launchNumber = events.registerLaunch(node);
        return launch.withOutputListener(timeline::addOutput).withEventListener(event -> onEvent(launchNumber, event));
    }

    private void onEvent(int launchNumber, PushedEvent pushed) {
        if (pushed.value() instanceof NodeReport report) {
            monitor.onReport(pushed.process(), pushed.nodeNanos(), report);
            if (report instanceof NodeReport.Flushed) {
                events.wakeWaiters();
            }
            return;
        }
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

    /** Records in the history that the node's JVM exited, as of the time when the kill or stop began. */
    void recordNodeExit(String node, long nanos) {
        history.nodeEnded(node, nanos);
    }
}
