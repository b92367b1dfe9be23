package dev.muster.benchmarks.process;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;

/**
 * Watches the machine while a case runs: how much of its processors went to others, whether it stood still, and whether it became
 * slower. Says so in any case, and loudly where figures should be read as ratios only.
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

    /** Begins to watch. */
    public static HostNoiseMonitor start() {
        HostNoiseMonitor monitor = new HostNoiseMonitor();
        monitor.thread.setDaemon(true);
        monitor.thread.start();
        return monitor;
    }

    /** What was seen, from the beginning until now. */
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

    /** How long a fixed amount of work takes: the best of some tries, as each can be interrupted. */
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
        // The sum is used, or the compiler would leave out the work.
        return sum == 0 ? best + 1 : best;
    }

    /**
     * What a watch has seen.
     *
     * @param externalCpuShare which part of all processor time went to processes that the benchmark has not started, and to other machines on
     *     the same hardware; 0 where the system does not tell
     * @param stallSeconds the longest time in which a thread with next to nothing to do did not run
     * @param slowdown how much longer the same work takes than at the beginning
     */
    public record NoiseReport(double externalCpuShare, double stallSeconds, double slowdown) {
        /** In one or two sentences. */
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
