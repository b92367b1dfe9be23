package dev.muster.samples.demo;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets one page at a time play the tour, and restores the cluster when that tour begins and ends. A page can close at
 * any step, so the tour also ends when its page stops renewing the lease. Thread safe.
 */
final class TourLease {
    static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final Duration timeout;
    private final Runnable restoreCluster;
    private @Nullable String holder;
    private volatile @Nullable String caption;
    private Future<?> expiry = CompletableFuture.completedFuture(true);

    /** A use of the {@link DemoControls}. */
    interface Action {
        void perform() throws IOException, InterruptedException;
    }

    TourLease(Duration timeout, Runnable restoreCluster) {
        this.timeout = timeout;
        this.restoreCluster = restoreCluster;
    }

    synchronized void begin(String tour) {
        if (holder != null && !holder.equals(tour)) {
            throw new IllegalStateException("Another window is playing the tour. Stop it there, or watch it here.");
        }
        holder = tour;
        caption = "";
        renew(tour);
        restoreCluster.run();
    }

    synchronized void renew(String tour) {
        if (!tour.equals(holder)) {
            throw new IllegalStateException(
                    "The tour has stopped, because a control was used elsewhere or this page was suspended.");
        }
        expiry.cancel(false);
        expiry = CompletableFuture.runAsync(
                () -> end(tour), CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS));
    }

    /** Renews the lease, and replaces the {@link #caption()}. */
    synchronized void narrate(String tour, String newCaption) {
        renew(tour);
        caption = newCaption;
    }

    /** Returns what the playing page shows, for other windows. It is empty at first, and null while no tour plays. */
    @Nullable
    String caption() {
        return caption;
    }

    /** Does nothing if the tour has already ended. */
    synchronized void end(String tour) {
        if (tour.equals(holder)) {
            holder = null;
            caption = null;
            restoreCluster.run();
        }
    }

    /** Refuses a step that arrives after the end of its tour, because nothing would undo it. */
    synchronized void performStep(String tour, Action step) throws IOException, InterruptedException {
        renew(tour);
        step.perform();
    }

    /** Performs a visitor's action. It ends the tour, and leaves the cluster to the visitor as it is. */
    synchronized void takeOver(Action action) throws IOException, InterruptedException {
        holder = null;
        caption = null;
        action.perform();
    }
}
