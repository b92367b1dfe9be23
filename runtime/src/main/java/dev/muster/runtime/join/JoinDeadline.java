package dev.muster.runtime.join;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.record.RecordChallenge;
import dev.muster.runtime.StartFailure;
import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * The deadline for joining a cluster. It starts with the first attempt and is shared by all retries. Not thread safe.
 */
public final class JoinDeadline {
    private static final Logger LOG = OneLineLogger.of(JoinDeadline.class);

    private final Duration timeout;
    private boolean isStarted;
    private boolean isExtended;
    private long deadlineNanos;

    /**
     * Thrown when a newly formed cluster was abandoned before it was confirmed. The node must stop, but a new attempt
     * with a new node may succeed.
     */
    public static final class ClusterDissolvedException extends RuntimeException {
        ClusterDissolvedException(String reason) {
            super(reason);
        }
    }

    public JoinDeadline(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * Runs {@code attempt} until it ends without a {@link ClusterDissolvedException}, and returns its result.
     *
     * @throws StartFailure if the cluster was dissolved and the deadline has expired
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

    void startIfNotStarted() {
        if (!isStarted) {
            isStarted = true;
            deadlineNanos = System.nanoTime() + timeout.toNanos();
        }
    }

    /**
     * Adds the time of one challenge, once. Otherwise, a node with a short timeout could never replace a dead cluster.
     */
    void allowForChallenge() {
        if (!isExtended) {
            isExtended = true;
            deadlineNanos += RecordChallenge.MIN_WAIT.toNanos();
        }
    }

    /** Returns whether the deadline has passed; always false before the first attempt. */
    boolean isExpired() {
        return isStarted && System.nanoTime() - deadlineNanos >= 0;
    }
}
