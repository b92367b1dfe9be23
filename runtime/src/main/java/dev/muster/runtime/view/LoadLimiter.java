package dev.muster.runtime.view;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Bounds one kind of loads for all views of a node, so that requests do not queue behind them in the store. Views get
 * their slots in turn. Thread safe.
 *
 * <p>The bound follows the time of each load's first read, which does not depend on the length of a history. It grows by
 * one while that time stays near its baseline, and halves once reads queue. The baseline is measured again whenever the
 * bound is at its minimum, so a store that is merely far away still gets parallel loads.
 *
 * <p>A load that is blocked in the application's code does not count, and neither do a few long ones. They would
 * otherwise delay all other rows.
 */
final class LoadLimiter {
    private static final Duration LONG_LOAD = Duration.ofMillis(500);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(50);
    private static final int MAX_UNCOUNTED_LONG_LOADS = 2;
    private static final int SAMPLES = 8;
    private static final double TOLERATED_IDLE_SLOWDOWN = 8;

    private final int minBound;
    private final int maxBound;

    /** How much slower reads may get while the node serves requests. */
    private final double toleratedSlowdown;

    @GuardedBy("this")
    private final Set<Slot> running = new HashSet<>();

    @GuardedBy("this")
    private final Queue<Claim> claims = new ArrayDeque<>();

    private final long[] samples = new long[SAMPLES];

    @GuardedBy("this")
    private int bound;

    @GuardedBy("this")
    private int sampleCount;

    @GuardedBy("this")
    private long baselineNanos = Long.MAX_VALUE;

    @GuardedBy("this")
    private boolean isCheckScheduled;

    /** The node on which a load runs. */
    interface Host {
        Platform platform();

        /** Returns whether entities on this node have recently been activated or have written. */
        boolean isServingRequests();

        /** Runs Muster's own short tasks. */
        Executor executor();

        /** Runs a task on the {@link #executor} after a delay, unless the node has stopped by then. */
        void schedule(Duration delay, Runnable task);
    }

    private record Claim(Host host, Consumer<Slot> onGranted) {}

    private LoadLimiter(int minBound, int maxBound, double toleratedSlowdown) {
        this.minBound = minBound;
        this.maxBound = maxBound;
        this.toleratedSlowdown = toleratedSlowdown;
        this.bound = minBound;
    }

    /** For entities that have changed, whose rows someone may be waiting for. */
    static LoadLimiter forChanges() {
        return new LoadLimiter(8, 32, 8);
    }

    /** For builds, retries and polls, which give way to requests at the first sign of contention. */
    static LoadLimiter forBackground() {
        return new LoadLimiter(1, 16, 1.25);
    }

    /** Asks for a slot. The callback runs on the host's executor, and must see to the slot's release. */
    synchronized void claim(Host host, Consumer<Slot> onGranted) {
        claims.add(new Claim(host, onGranted));
        grantSlots();
    }

    @GuardedBy("this")
    private void grantSlots() {
        while (!claims.isEmpty()
                && countLoads(claims.element().host().platform().nanoTime()) < bound) {
            Claim claim = claims.remove();
            Slot slot = new Slot(claim.host());
            running.add(slot);
            claim.host().executor().execute(() -> claim.onGranted().accept(slot));
        }
        if (!claims.isEmpty() && !isCheckScheduled) {
            isCheckScheduled = true;
            claims.element().host().schedule(CHECK_INTERVAL, this::onCheckDue);
        }
    }

    private synchronized void onCheckDue() {
        isCheckScheduled = false;
        grantSlots();
    }

    @GuardedBy("this")
    private int countLoads(long nowNanos) {
        int active = 0;
        int longOnes = 0;
        for (Slot slot : running) {
            if (!slot.isBlocked(nowNanos)) {
                active++;
                longOnes += nowNanos - slot.startNanos >= LONG_LOAD.toNanos() ? 1 : 0;
            }
        }
        return active - Math.min(longOnes, MAX_UNCOUNTED_LONG_LOADS);
    }

    private synchronized void onFirstRead(Host host, long nanos) {
        samples[sampleCount++] = nanos;
        if (sampleCount < SAMPLES) {
            return;
        }
        sampleCount = 0;
        Arrays.sort(samples);
        long medianNanos = samples[SAMPLES / 2];
        boolean isQueueing =
                medianNanos > (host.isServingRequests() ? toleratedSlowdown : TOLERATED_IDLE_SLOWDOWN) * baselineNanos;
        baselineNanos = bound == minBound ? medianNanos : Math.min(baselineNanos, medianNanos);
        if (isQueueing) {
            bound = Math.max(minBound, bound / 2);
        } else if (!claims.isEmpty()) {
            bound = Math.min(maxBound, bound + 1);
        }
    }

    private synchronized void onReleased(Slot slot) {
        running.remove(slot);
        grantSlots();
    }

    /** The right to run one load. */
    final class Slot {
        private final Host host;
        private final long startNanos;
        private volatile long progressNanos;
        private volatile boolean isReading;

        /** The thread of the load; null until its first read has ended. */
        private volatile @Nullable Thread thread;

        private Slot(Host host) {
            this.host = host;
            this.startNanos = host.platform().nanoTime();
            this.progressNanos = startNanos;
        }

        /** Is called whenever the load begins or ends waiting for the store. */
        void setReading(boolean reads) {
            long nowNanos = host.platform().nanoTime();
            if (!reads && thread == null) {
                thread = Thread.currentThread();
                onFirstRead(host, nowNanos - progressNanos);
            }
            progressNanos = nowNanos;
            isReading = reads;
        }

        /** A thread that waits for a socket looks busy, so only its lack of progress gives it away. */
        private boolean isBlocked(long nowNanos) {
            Thread runner = thread;
            boolean isWaiting = runner != null && runner.getState() != Thread.State.RUNNABLE;
            return !isReading && nowNanos - progressNanos >= (isWaiting ? CHECK_INTERVAL : LONG_LOAD).toNanos();
        }

        /** Lowers the bound, because the loads themselves may be overwhelming the store. */
        void onStoreFailed() {
            synchronized (LoadLimiter.this) {
                bound = minBound;
            }
        }

        void release() {
            onReleased(this);
        }
    }
}
