package dev.muster.testkit;

import dev.muster.testkit.process.WallClock;
import java.time.Duration;

/**
 * The wall clock of one node's present JVM: what {@link System#currentTimeMillis} and {@link java.time.Instant#now} read
 * there. {@link System#nanoTime}, timers and timeouts of the node are not touched. Thread safe.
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

    /** Sets it ahead by so much, or back if that is negative; jumps add up. Returns once the node reads the new time. */
    public void jump(Duration amount) {
        recorder.recordAction("the clock of " + node + " jumps by " + amount);
        try {
            clock.jump(amount);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    /** How far it is ahead now; negative if it is behind. */
    public Duration offset() {
        return clock.offset();
    }

    /** Sets it right again. */
    public void reset() {
        recorder.recordAction("the clock of " + node + " is reset");
        try {
            clock.reset();
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }
}
