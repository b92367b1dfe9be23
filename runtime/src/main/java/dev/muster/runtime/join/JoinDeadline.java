package dev.muster.runtime.join;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.Logger;

/** Until when a node tries to join: counted from its first attempt, of which there may be several. Not thread safe. */
public final class JoinDeadline {
    private static final Logger log = OneLineLogger.of(Node.class);

    private final Duration timeout;
    private boolean hasBegun;
    private long deadlineNanos;

    /** A cluster that was just formed was given up, so that this run of the node is over; another one may have more luck. */
    public static final class Dissolved extends RuntimeException {
        Dissolved(String why) {
            super(why);
        }
    }

    /** Counts {@code timeout} from the first attempt on. */
    public JoinDeadline(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * What the first attempt gives whose cluster is not {@link Dissolved}.
     *
     * @throws StartFailure if there is no time left for another
     */
    public <T> T retrying(Supplier<T> attempt) {
        while (true) {
            try {
                return attempt.get();
            } catch (Dissolved dissolved) {
                if (isOver()) {
                    throw new StartFailure("this node " + dissolved.getMessage() + "; start it again", dissolved);
                }
                log.info("starts anew, as it {}", dissolved.getMessage());
            }
        }
    }

    /** An attempt begins. */
    void begin() {
        if (!hasBegun) {
            hasBegun = true;
            deadlineNanos = System.nanoTime() + timeout.toNanos();
        }
    }

    /** Whether the time is over; not before an attempt has begun. */
    boolean isOver() {
        return hasBegun && System.nanoTime() - deadlineNanos >= 0;
    }
}
