package dev.muster.runtime.join;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.Logger;

/** Until when a node tries to join: counted from its first attempt, of which there may be several. Not thread safe. */
public final class JoinDeadline {
    private static final Logger LOG = OneLineLogger.of(Node.class);

    private final Duration timeout;
    private boolean isStarted;
    private long deadlineNanos;

    /** A cluster that was just formed was given up, so that this run of the node is over; another one may have more luck. */
    public static final class ClusterDissolvedException extends RuntimeException {
        ClusterDissolvedException(String reason) {
            super(reason);
        }
    }

    /** Counts {@code timeout} from the first attempt on. */
    public JoinDeadline(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * What the first attempt gives whose cluster is not {@link ClusterDissolvedException}.
     *
     * @throws StartFailure if there is no time left for another
     */
    public <T> T retryWhileDissolved(Supplier<T> attempt) {
        while (true) {
            try {
                return attempt.get();
            } catch (ClusterDissolvedException clusterDissolvedException) {
                if (isExpired()) {
                    throw new StartFailure(
                            "this node " + clusterDissolvedException.getMessage() + "; start it again",
                            clusterDissolvedException);
                }
                LOG.info("Retrying the start, because this node {}", clusterDissolvedException.getMessage());
            }
        }
    }

    /** An attempt begins. */
    void startIfNotStarted() {
        if (!isStarted) {
            isStarted = true;
            deadlineNanos = System.nanoTime() + timeout.toNanos();
        }
    }

    /** Whether the time is over; not before an attempt has begun. */
    boolean isExpired() {
        return isStarted && System.nanoTime() - deadlineNanos >= 0;
    }
}
