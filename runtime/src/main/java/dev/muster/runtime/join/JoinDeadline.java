package dev.muster.runtime.join;

import dev.muster.runtime.StartFailure;
import java.time.Duration;

/** Until when a node tries to join: counted from its first attempt, of which there may be several. Not thread safe. */
public final class JoinDeadline {
    private final Duration timeout;
    private boolean hasBegun;
    private long deadlineNanos;

    /** A cluster that was just formed was given up, so that this run of the node is over; another one may have more luck. */
    public static final class Dissolved extends RuntimeException {
        Dissolved(String why) {
            super(why);
        }

        /** The failure once there is no time left. */
        public StartFailure failure() {
            return new StartFailure("this node " + getMessage() + "; start it again", this);
        }
    }

    /** Counts {@code timeout} from the first attempt on. */
    public JoinDeadline(Duration timeout) {
        this.timeout = timeout;
    }

    /** An attempt begins. */
    void begin() {
        if (!hasBegun) {
            hasBegun = true;
            deadlineNanos = System.nanoTime() + timeout.toNanos();
        }
    }

    /** Whether the time is over; not before an attempt has begun. */
    public boolean isOver() {
        return hasBegun && System.nanoTime() - deadlineNanos >= 0;
    }
}
