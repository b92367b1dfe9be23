package dev.muster.runtime.api;

import dev.muster.sharding.foundation.json.ProblemType;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts the requests in progress, and refuses new ones beyond the limits or while the node is not serving. Thread
 * safe.
 */
final class Admission {
    /** The bodies of all requests in progress may together be as large as this many bodies of the maximum size. */
    private static final int MAX_LARGE_BODIES = 32;

    private final int maxRequests;
    private final long maxBytes;

    private @Nullable String closedReason = "This node is starting.";
    private int requests;
    private long bytes;

    Admission(ApiSettings settings) {
        this.maxRequests = settings.maxRequests();
        this.maxBytes = (long) MAX_LARGE_BODIES * settings.maxBodyBytes();
    }

    synchronized void open() {
        closedReason = null;
    }

    /** Admits a request, which must later be released. Throws {@link ApiProblem} if it is refused. */
    synchronized void acquire(int bodyBytes) {
        if (closedReason != null) {
            throw new ApiProblem(ProblemType.UNAVAILABLE, closedReason);
        } else if (requests >= maxRequests || bytes + bodyBytes > maxBytes) {
            throw new ApiProblem(ProblemType.OVERLOADED, "This node has reached its limit of requests in progress.");
        }
        requests++;
        bytes += bodyBytes;
    }

    synchronized int requestsInProgress() {
        return requests;
    }

    synchronized void release(int bodyBytes) {
        bytes -= bodyBytes;
        if (--requests == 0 && closedReason != null) {
            notifyAll();
        }
    }

    /** Refuses new requests, and waits for those in progress. */
    synchronized void drain(Duration timeout) throws InterruptedException {
        closedReason = "This node is shutting down.";
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        for (long left = timeout.toNanos(); requests > 0 && left > 0; left = deadlineNanos - System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
    }
}
