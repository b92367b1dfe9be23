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
public final class StallWatch implements AutoCloseable {
    /** This JVM's name among the sources. */
    public static final String CONDUCTOR = "conductor";

    private final Stalls stalls = new Stalls(System.nanoTime());
    private final Ticker ticker;

    private StallWatch() {
        ticker = Ticker.begin(listener(CONDUCTOR));
    }

    /** Begins to watch this JVM. */
    public static StallWatch begin() {
        return new StallWatch();
    }

    /** Takes what one source tells. */
    public Ticker.Listener listener(String source) {
        return new Ticker.Listener() {
            @Override
            public void beat(long nowNanos) {
                synchronized (StallWatch.this) {
                    stalls.beat(source, nowNanos);
                }
            }

            @Override
            public void stalled(long fromNanos, long lengthNanos) {
                synchronized (StallWatch.this) {
                    stalls.stalled(source, fromNanos, lengthNanos);
                }
            }
        };
    }

    public synchronized void ended(String source) {
        stalls.ended(source, System.nanoTime());
    }

    public synchronized void injectionBegins(String source) {
        stalls.injectionBegins(source, System.nanoTime());
    }

    public synchronized void injectionEnds(String source) {
        stalls.injectionEnds(source, System.nanoTime());
    }

    /**
     * By how much a deadline that began at {@code sinceNanos} is to be moved, as of now: how long since then at least one
     * source stood still.
     */
    public synchronized Duration stretch(long sinceNanos) {
        return Duration.ofNanos(stalls.stretchNanos(sinceNanos, System.nanoTime()));
    }

    /** The longest stall since {@code sinceNanos}, one that is not over included. */
    public synchronized Optional<Stall> worst(long sinceNanos) {
        return stalls.worstUninjected(sinceNanos, System.nanoTime());
    }

    /** All stalls since {@code sinceNanos}, in the order of their beginnings. */
    public synchronized List<Stall> all(long sinceNanos) {
        return stalls.uninjected(sinceNanos, System.nanoTime());
    }

    /** Ends the watch of this JVM; what is known stays. */
    @Override
    public void close() {
        ticker.close();
        ended(CONDUCTOR);
    }
}
