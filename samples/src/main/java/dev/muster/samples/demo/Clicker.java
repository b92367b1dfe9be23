package dev.muster.samples.demo;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Clicks on both counters of one node's page, one click after the other, and keeps the tally. */
final class Clicker {
    private static final long PAUSE_MILLIS = 20;

    private final NodeClient client;
    private final BooleanSupplier isTime;
    private final Thread thread;
    // These are written by the thread that clicks, and by no other.
    private volatile Tally visits = Tally.NONE;
    private volatile Tally clicks = Tally.NONE;
    private volatile long lastVisitNanos;
    private volatile long longestWaitNanos;

    private Clicker(String name, NodeClient client, BooleanSupplier isTime) {
        this.client = client;
        this.isTime = isTime;
        this.thread = new Thread(this::run, "demo-clicker-" + name);
        thread.setDaemon(true);
    }

    /** Clicks from now on, for as long as {@code isTime} says so. */
    static Clicker start(String name, NodeClient client, BooleanSupplier isTime) {
        Clicker clicker = new Clicker(name, client, isTime);
        clicker.lastVisitNanos = System.nanoTime();
        clicker.thread.start();
        return clicker;
    }

    Tally visits() {
        return visits;
    }

    Tally clicks() {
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
    void awaitEnd(long limitMillis) throws InterruptedException {
        thread.join(limitMillis);
        if (thread.isAlive()) {
            throw new IllegalStateException("a click has had no answer for " + limitMillis + " ms");
        }
    }

    private void run() {
        try {
            long wantedNanos = System.nanoTime();
            while (isTime.getAsBoolean()) {
                long sentNanos = System.nanoTime();
                NodeClient.Answer answer = client.click("visits");
                if (answer == NodeClient.Answer.ACKNOWLEDGED) {
                    lastVisitNanos = sentNanos;
                    longestWaitNanos = Math.max(longestWaitNanos, System.nanoTime() - wantedNanos);
                }
                visits = with(visits, answer);
                clicks = with(clicks, client.click("clicks"));
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
                wantedNanos = answer == NodeClient.Answer.ACKNOWLEDGED ? System.nanoTime() : wantedNanos;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static Tally with(Tally before, NodeClient.Answer answer) {
        return switch (answer) {
            case ACKNOWLEDGED -> before.plus(new Tally(1, 0));
            case IN_DOUBT -> before.plus(new Tally(0, 1));
            case NOT_SENT -> before; // nobody was there, so nothing can count
        };
    }
}
