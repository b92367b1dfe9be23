package dev.muster.samples.demo;

import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Waits for a node to come up, for as long as its process is working. A fixed timeout would fail on a busy machine. A
 * node that works but cannot join exits by itself, at its join timeout.
 *
 * @param interval how often the progress is checked and printed
 */
record StartupWait(Duration interval, PrintStream out) {
    private static final int MAX_IDLE_INTERVALS = 8;

    /**
     * Returns once {@code startup} has completed.
     *
     * @param cpuTime returns the processor time that the node has used; if that is unknown, the wait continues
     * @throws IllegalStateException if the node exits or stops using the processor
     */
    void await(String name, Future<?> startup, Supplier<Optional<Duration>> cpuTime, Path logFile)
            throws InterruptedException {
        Optional<Duration> lastUsed = Optional.empty();
        int idleIntervals = 0;
        while (!awaitOneInterval(startup)) {
            Optional<Duration> used = cpuTime.get();
            idleIntervals = used.isPresent() && used.equals(lastUsed) ? idleIntervals + 1 : 0;
            lastUsed = used;
            if (idleIntervals == MAX_IDLE_INTERVALS) {
                throw new IllegalStateException(name + " did not come up, and has used no processor time for "
                        + interval.multipliedBy(idleIntervals).toSeconds() + " s; see " + logFile);
            }
            out.println("  " + name + " is still starting; its log is " + logFile);
        }
    }

    private boolean awaitOneInterval(Future<?> startup) throws InterruptedException {
        try {
            startup.get(interval.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException stillStarting) {
            return false;
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            throw new IllegalStateException(cause == null ? e.toString() : cause.getMessage(), e);
        }
    }
}
