package dev.muster.testkit;

import dev.muster.testkit.process.WallClock;
import java.time.Duration;

/**
 * The wall clock of a node's current JVM, as read by {@link System#currentTimeMillis} and
 * {@link java.time.Instant#now}. Moving it does not affect {@link System#nanoTime}, timers or timeouts. Obtain it from
 * {@link ClusterNode#clock}. This class is thread safe.
 */
public final class NodeClock {
    private final String node;
    private final WallClock clock;
    private final TestRecorder recorder;

    NodeClock(String node, WallClock clock, TestRecorder recorder) {
        this.node = node;
        this.clock = clock;
        this.recorder = recorder;
    }

    /**
     * Moves the clock forward, or backward if {@code amount} is negative, and returns once the node reads the new time.
     * Jumps are cumulative.
     */
    public void jump(Duration amount) {
        recorder.recordAction("the clock of " + node + " jumps by " + amount);
        try {
            clock.jump(amount);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    /** Returns how far the clock is ahead of the host's clock; negative if it is behind. */
    public Duration offset() {
        return clock.offset();
    }

    /** Undoes all jumps, so that the node reads the host's time again. */
    public void reset() {
        recorder.recordAction("the clock of " + node + " is reset");
        try {
            clock.reset();
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }
}
