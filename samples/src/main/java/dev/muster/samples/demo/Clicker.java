package dev.muster.samples.demo;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Generates load on one node: a background thread increments both counters in turn and counts the results. */
final class Clicker {
    private static final long PAUSE_MILLIS = 20;

    private final NodeClient client;
    private final BooleanSupplier shouldContinue;
    private final Thread thread;
    private volatile ClickCounts visits = ClickCounts.NONE;
    private volatile ClickCounts clicks = ClickCounts.NONE;
    private volatile long lastVisitNanos;
    private volatile long longestWaitNanos;

    private Clicker(String name, NodeClient client, BooleanSupplier shouldContinue) {
        this.client = client;
        this.shouldContinue = shouldContinue;
        this.thread = new Thread(this::run, "demo-clicker-" + name);
        thread.setDaemon(true);
    }

    /** Starts a thread that clicks until {@code shouldContinue} returns false. */
    static Clicker start(String name, NodeClient client, BooleanSupplier shouldContinue) {
        Clicker clicker = new Clicker(name, client, shouldContinue);
        clicker.lastVisitNanos = System.nanoTime();
        clicker.thread.start();
        return clicker;
    }

    ClickCounts visits() {
        return visits;
    }

    ClickCounts clicks() {
        return clicks;
    }

    /**
     * Returns the time at which the last acknowledged visit was sent, or the start time if none has been acknowledged.
     */
    long lastVisitNanos() {
        return lastVisitNanos;
    }

    /** Returns the longest time from the first attempt of a visit to its acknowledgment, including retries. */
    long longestWaitNanos() {
        return longestWaitNanos;
    }

    /** Waits for the last request to complete and the thread to exit. */
    void awaitTermination(long timeoutMillis) throws InterruptedException {
        thread.join(timeoutMillis);
        if (thread.isAlive()) {
            throw new IllegalStateException("A click request did not complete within " + timeoutMillis + " ms");
        }
    }

    private void run() {
        try {
            long firstAttemptNanos = System.nanoTime();
            while (shouldContinue.getAsBoolean()) {
                long sentNanos = System.nanoTime();
                NodeClient.ClickResult result = client.click("visits");
                if (result == NodeClient.ClickResult.ACKNOWLEDGED) {
                    lastVisitNanos = sentNanos;
                    longestWaitNanos = Math.max(longestWaitNanos, System.nanoTime() - firstAttemptNanos);
                }
                visits = addResult(visits, result);
                clicks = addResult(clicks, client.click("clicks"));
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
                firstAttemptNanos =
                        result == NodeClient.ClickResult.ACKNOWLEDGED ? System.nanoTime() : firstAttemptNanos;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static ClickCounts addResult(ClickCounts counts, NodeClient.ClickResult result) {
        return switch (result) {
            case ACKNOWLEDGED -> counts.plus(new ClickCounts(1, 0));
            case IN_DOUBT -> counts.plus(new ClickCounts(0, 1));
            case NOT_SENT -> counts; // The connection was refused, so the click cannot have been counted.
        };
    }
}
