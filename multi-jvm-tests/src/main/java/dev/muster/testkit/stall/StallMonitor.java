package dev.muster.testkit.stall;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How long this JVM, or a process it started, stood still without being told to: stopped from outside, starved by other
 * work on the machine, in a long garbage collection. Thread safe.
 *
 * <p>Each JVM looks every 10 ms whether it runs; a stall counts from 100 ms on. A process that is stopped, and stays so,
 * is seen one second later by the beats that no longer come. The times in which the kit pauses a process or limits its
 * processor time do not count.
 */
public final class StallMonitor implements AutoCloseable {
    /** This JVM's name among the sources. */
    public static final String CONDUCTOR_SOURCE = "conductor";

    private final StallTracker stalls = new StallTracker(System.nanoTime());
    private final StallTicker ticker;

    private StallMonitor() {
        ticker = StallTicker.start(listenerFor(CONDUCTOR_SOURCE));
    }

    /** Begins to watch this JVM. */
    public static StallMonitor start() {
        return new StallMonitor();
    }

    /** Takes what one source tells. */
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
     * By how much a deadline that began at {@code sinceNanos} is to be moved, as of now: how long since then at least one
     * source stood still.
     */
    public synchronized Duration totalStallTimeSince(long sinceNanos) {
        return Duration.ofNanos(stalls.totalStallNanos(sinceNanos, System.nanoTime()));
    }

    /** The longest stall since {@code sinceNanos}, one that is not over included. */
    public synchronized Optional<Stall> longestStallSince(long sinceNanos) {
        return stalls.longestUnplannedStall(sinceNanos, System.nanoTime());
    }

    /** All stalls since {@code sinceNanos}, in the order of their beginnings. */
    public synchronized List<Stall> stallsSince(long sinceNanos) {
        return stalls.unplannedStalls(sinceNanos, System.nanoTime());
    }

    /** Ends the watch of this JVM; what is known stays. */
    @Override
    public void close() {
        ticker.close();
        onSourceEnded(CONDUCTOR_SOURCE);
    }
}
