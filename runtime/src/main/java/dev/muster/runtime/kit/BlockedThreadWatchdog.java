package dev.muster.runtime.kit;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reports application code that blocks the kit's thread in real time, which would otherwise hang the test without an
 * explanation. It only observes a healthy run, so it does not affect determinism.
 *
 * <p>The report is also logged, because some waits, such as {@code CompletableFuture.join}, ignore interrupts. A thread
 * that is stopped at a breakpoint is runnable, so debugging does not trigger it.
 */
final class BlockedThreadWatchdog implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(BlockedThreadWatchdog.class);
    private static final int MAX_BLOCKED_SECONDS = 10;

    /** Shared by all kits, since a test may create thousands. Its threads end while no kit is open. */
    private static final NodeThreads THREADS = NodeThreads.forClass(BlockedThreadWatchdog.class, "muster-kit-watchdog");

    private final Thread kitThread = Thread.currentThread();
    private final VirtualScheduler scheduler;
    private final Future<?> sampling;

    @GuardedBy("this")
    private long lastProgress;

    @GuardedBy("this")
    private int blockedSeconds;

    private volatile @Nullable AssertionError report;

    /** Starts watching the calling thread. */
    BlockedThreadWatchdog(VirtualScheduler scheduler) {
        this.scheduler = scheduler;
        this.sampling = THREADS.repeat(Duration.ofSeconds(1), this::sample);
    }

    private synchronized void sample() {
        long progress = scheduler.progress();
        boolean isBlocked = progress != 0 && progress == lastProgress && kitThread.getState() != Thread.State.RUNNABLE;
        lastProgress = progress;
        blockedSeconds = isBlocked ? blockedSeconds + 1 : 0;
        if (blockedSeconds == MAX_BLOCKED_SECONDS) {
            AssertionError error = new AssertionError("Application code has blocked the kit's thread for "
                    + MAX_BLOCKED_SECONDS + " s of real time. Nothing else runs while it waits, so use a test double"
                    + " that returns at once. The stack trace shows where it waits");
            error.setStackTrace(kitThread.getStackTrace());
            LOG.error("Interrupting the thread [{}] of an ApplicationKit", kitThread.getName(), error);
            report = error;
            kitThread.interrupt();
        }
    }

    boolean hasFired() {
        return report != null;
    }

    /** Throws the report, if there is one, and clears the interrupt so that it cannot hit a later test. */
    void throwIfBlocked() {
        AssertionError error = report;
        if (error != null) {
            synchronized (this) { // Waits until sample() has sent the interrupt.
                Thread.interrupted();
            }
            throw error;
        }
    }

    @Override
    public void close() {
        sampling.cancel(false);
    }
}
