package dev.muster.testkit.stall;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Monitors this JVM and the processes that it launched for unplanned stalls, such as an external SIGSTOP, CPU
 * starvation or a long garbage collection. Thread safe.
 *
 * <p>A thread in each JVM wakes every 10 ms, and a delay of at least 100 ms counts as a stall. A process that stays
 * stopped is detected after one second without heartbeats. Periods in which the kit pauses a process or limits its CPU
 * time, called injections, do not count.
 */
public final class StallMonitor implements AutoCloseable {
    /** The source name of this JVM. */
    public static final String CONDUCTOR_SOURCE = "conductor";

    private final StallTracker stalls = new StallTracker(System.nanoTime());
    private final StallTicker ticker;

    private StallMonitor() {
        ticker = StallTicker.start(listenerFor(CONDUCTOR_SOURCE));
    }

    /** Starts monitoring this JVM. */
    public static StallMonitor start() {
        return new StallMonitor();
    }

    /** Returns a listener that records the heartbeats and stalls of one source. */
    public StallTicker.Listener listenerFor(String source) {
        return new StallTicker.Listener() {
            @Override
            public void onHeartbeat(long nowNanos) {
                synchronized (StallMonitor.this) {
                    stalls.onHeartbeat(source, nowNanos);
                }
            }

            @Override
            public void onStall(long startNanos, long lengthNanos) {
                synchronized (StallMonitor.this) {
                    stalls.onStall(source, startNanos, lengthNanos);
                }
            }
        };
    }

    public synchronized void onSourceEnded(String source) {
        stalls.onSourceEnded(source, System.nanoTime());
    }

    public synchronized void beginInjection(String source) {
        stalls.beginInjection(source, System.nanoTime());
    }

    public synchronized void endInjection(String source) {
        stalls.endInjection(source, System.nanoTime());
    }

    /**
     * Returns the total time since {@code sinceNanos} during which at least one source was stalled. Deadlines are
     * extended by this amount.
     */
    public synchronized Duration totalStallTimeSince(long sinceNanos) {
        return Duration.ofNanos(stalls.totalStallNanos(sinceNanos, System.nanoTime()));
    }

    /** Returns the longest stall since {@code sinceNanos}, including ongoing ones. */
    public synchronized Optional<Stall> longestStallSince(long sinceNanos) {
        return stalls.longestUnplannedStall(sinceNanos, System.nanoTime());
    }

    /** Returns all stalls since {@code sinceNanos}, ordered by start time. */
    public synchronized List<Stall> stallsSince(long sinceNanos) {
        return stalls.unplannedStalls(sinceNanos, System.nanoTime());
    }

    /** Stops monitoring this JVM. Recorded stalls remain available. */
    @Override
    public void close() {
        ticker.close();
        onSourceEnded(CONDUCTOR_SOURCE);
    }
}
