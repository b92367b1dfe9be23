package dev.muster.runtime.health;

import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs a readiness check of the application on another thread, one call at a time, so that a check that blocks delays
 * a query only briefly and occupies one thread. Thread safe.
 */
final class ApplicationCheck implements Supplier<Optional<String>> {
    /** Less than the default timeout of a Kubernetes probe. */
    private static final Duration MAX_WAIT = Duration.ofMillis(500);

    /** How long the previous result stands in for that of a slow call. */
    private static final Duration MAX_CALL_TIME = Duration.ofSeconds(10);

    private final Supplier<Optional<String>> check;
    private final Executor executor;

    @GuardedBy("this")
    private long startedCalls;

    @GuardedBy("this")
    private long finishedCalls;

    @GuardedBy("this")
    private long callStartNanos;

    @GuardedBy("this")
    private Optional<String> lastFault = Optional.of("the check has not returned yet");

    ApplicationCheck(Supplier<Optional<String>> check, Executor executor) {
        this.check = check;
        this.executor = executor;
    }

    /** Returns the result of a call that began after this query did, unless that takes too long. */
    @Override
    public synchronized Optional<String> get() {
        long wantedCall = startedCalls + 1;
        long queryStartNanos = System.nanoTime();
        while (finishedCalls < wantedCall) {
            if (startedCalls == finishedCalls) {
                startedCalls++;
                callStartNanos = System.nanoTime();
                executor.execute(this::call);
            }
            long nowNanos = System.nanoTime();
            long callNanos = nowNanos - callStartNanos;
            long remainingNanos = MAX_WAIT.toNanos() - Math.max(callNanos, nowNanos - queryStartNanos);
            if (callNanos >= MAX_CALL_TIME.toNanos()) {
                return Optional.of(
                        "the check has not returned for " + TimeUnit.NANOSECONDS.toSeconds(callNanos) + " s");
            } else if (remainingNanos <= 0) {
                break;
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                break;
            }
        }
        return lastFault;
    }

    /** A failure reaches the executor, which logs it. The result omits its text, because {@code /ready} needs no token. */
    private void call() {
        try {
            finish(Objects.requireNonNull(check.get(), "a readiness check must return an Optional, returned null"));
        } catch (Throwable thrown) {
            finish(Optional.of("the check has thrown an exception; see the node's log"));
            throw thrown;
        }
    }

    private synchronized void finish(Optional<String> fault) {
        lastFault = fault;
        finishedCalls++;
        notifyAll();
    }
}
