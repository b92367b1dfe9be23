package dev.muster.benchmarks.process;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;

/**
 * Monitors the machine while a case runs: the CPU share of other processes, stalls, and changes in speed. Every run
 * reports these values, with a warning if they make the absolute results unreliable.
 */
public final class HostNoiseMonitor implements AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final long WORK_STEPS = 30_000_000;

    private final long startNanos = System.nanoTime();
    private final double initialExternalCpuSeconds = ExternalCpuTime.secondsSinceBoot();
    private final long initialWorkNanos = timeReferenceWork();
    private final Thread thread = new Thread(this::detectStalls, "watch of the machine");
    private volatile long longestStallNanos;
    private volatile boolean isClosed;

    private HostNoiseMonitor() {}

    /** Creates a monitor and starts its background thread. */
    public static HostNoiseMonitor start() {
        HostNoiseMonitor monitor = new HostNoiseMonitor();
        monitor.thread.setDaemon(true);
        monitor.thread.start();
        return monitor;
    }

    /** Returns the noise observed since the monitor was started. */
    public NoiseReport report() {
        double availableCpuSeconds =
                (System.nanoTime() - startNanos) / 1e9 * Runtime.getRuntime().availableProcessors();
        return new NoiseReport(
                Math.max(0, ExternalCpuTime.secondsSinceBoot() - initialExternalCpuSeconds) / availableCpuSeconds,
                longestStallNanos / 1e9,
                (double) timeReferenceWork() / initialWorkNanos);
    }

    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(thread);
    }

    private void detectStalls() {
        long lastNanos = System.nanoTime();
        while (!isClosed) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            long nowNanos = System.nanoTime();
            longestStallNanos = Math.max(longestStallNanos, nowNanos - lastNanos - POLL_INTERVAL.toNanos());
            lastNanos = nowNanos;
        }
    }

    /** Times a fixed computation and returns the best of five attempts, because any one of them may be preempted. */
    private static long timeReferenceWork() {
        long best = Long.MAX_VALUE;
        long sum = 0;
        for (int attempt = 0; attempt < 5; attempt++) {
            long fromNanos = System.nanoTime();
            long state = fromNanos | 1;
            for (long step = 0; step < WORK_STEPS; step++) {
                state ^= state << 13;
                state ^= state >>> 7;
                state ^= state << 17;
            }
            sum += state;
            best = Math.min(best, System.nanoTime() - fromNanos);
        }
        // Use the sum so that the JIT compiler cannot eliminate the loop.
        return sum == 0 ? best + 1 : best;
    }

    /**
     * The interference that was observed during a run.
     *
     * @param externalCpuShare the fraction of the available CPU time used by unrelated processes and other virtual
     *     machines; 0 if unknown
     * @param stallSeconds the longest delay in scheduling an almost idle thread
     * @param slowdown the duration of a fixed computation now, divided by its duration at the start
     */
    public record NoiseReport(double externalCpuShare, double stallSeconds, double slowdown) {
        /** Returns a summary line, followed by a warning if the run was disturbed. */
        public List<String> lines() {
            List<String> lines = new ArrayList<>();
            lines.add(String.format(
                    Locale.ROOT,
                    "machine: %.0f %% of CPU time used by other processes, longest stall %.2f s, "
                            + "slowdown factor %.2f from start to end",
                    externalCpuShare * 100,
                    stallSeconds,
                    slowdown));
            if (isDisturbed()) {
                lines.add("THE MACHINE WAS DISTURBED: rely on the ratios, not on the absolute values");
            }
            return lines;
        }

        boolean isDisturbed() {
            return externalCpuShare > 0.1 || stallSeconds > 1 || slowdown > 1.25 || slowdown < 0.8;
        }
    }
}
