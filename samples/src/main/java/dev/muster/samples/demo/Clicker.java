package dev.muster.samples.demo;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Clicks on both counters of one node's page, one click after the other, and keeps the tally. */
final class Clicker {
    private static final long PAUSE_MILLIS = 20;

    private final NodeClient client;
    private final BooleanSupplier shouldContinue;
    private final Thread thread;
    // These are written by the thread that clicks, and by no other.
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

    /** Clicks from now on, for as long as {@code shouldContinue} says so. */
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

    /** When the last acknowledged visit was sent; before the first one, when clicking began. */
    long lastVisitNanos() {
        return lastVisitNanos;
    }

    /** How long a visit took at most until it was acknowledged, if need be after more than one attempt. */
    long longestWaitNanos() {
        return longestWaitNanos;
    }

    /** Waits until the last click has been answered. */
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
            case NOT_SENT -> counts; // nobody was there, so nothing can count
        };
    }
}
