package dev.muster.runtime.api;

import dev.muster.entityapi.json.ProblemType;
import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts the requests in progress, and refuses new ones beyond the limits or while the node is not serving. Thread
 * safe.
 */
final class Admission {
    private final int maxRequests;

    @GuardedBy("this")
    private @Nullable String closedReason = "This node is starting.";

    @GuardedBy("this")
    private int requests;

    Admission(ApiSettings settings) {
        this.maxRequests = settings.maxRequests();
    }

    synchronized void open() {
        closedReason = null;
    }

    /** Admits a request, which must later be released. Throws {@link ApiProblem} if it is refused. */
    synchronized void acquire() {
        if (closedReason != null) {
            throw new ApiProblem(ProblemType.UNAVAILABLE, closedReason);
        } else if (requests >= maxRequests) {
            throw new ApiProblem(ProblemType.OVERLOADED, "This node has reached its limit of requests in progress.");
        }
        requests++;
    }

    synchronized int requestsInProgress() {
        return requests;
    }

    synchronized void release() {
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
