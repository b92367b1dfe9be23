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
public final class Watch implements AutoCloseable {
    private static final Duration GLANCE = Duration.ofMillis(50);
    private static final long WORK_STEPS = 30_000_000;

    private final long beganNanos = System.nanoTime();
    private final double foreignSeconds = ProcessorTime.foreignSeconds();
    private final long workNanos = workNanos();
    private final Thread thread = new Thread(this::look, "watch of the machine");
    private volatile long longestStallNanos;
    private volatile boolean isOver;

    private Watch() {}

    /** Begins to watch. */
    public static Watch begin() {
        Watch watch = new Watch();
        watch.thread.setDaemon(true);
        watch.thread.start();
        return watch;
    }

    /** What was seen, from the beginning until now. */
    public Sighting sighting() {
        double possibleSeconds =
                (System.nanoTime() - beganNanos) / 1e9 * Runtime.getRuntime().availableProcessors();
        return new Sighting(
                Math.max(0, ProcessorTime.foreignSeconds() - foreignSeconds) / possibleSeconds,
                longestStallNanos / 1e9,
                (double) workNanos() / workNanos);
    }

    @Override
    public void close() {
        isOver = true;
        LockSupport.unpark(thread);
    }

    private void look() {
        long lastNanos = System.nanoTime();
        while (!isOver) {
            LockSupport.parkNanos(GLANCE.toNanos());
            long nowNanos = System.nanoTime();
            longestStallNanos = Math.max(longestStallNanos, nowNanos - lastNanos - GLANCE.toNanos());
            lastNanos = nowNanos;
        }
    }

    /** How long a fixed amount of work takes: the best of some tries, as each can be interrupted. */
    private static long workNanos() {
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
     * @param foreignShare which part of all processor time went to processes that the benchmark has not started, and to other machines on
     *     the same hardware; 0 where the system does not tell
     * @param stallSeconds the longest time in which a thread with next to nothing to do did not run
     * @param slowdown how much longer the same work takes than at the beginning
     */
    public record Sighting(double foreignShare, double stallSeconds, double slowdown) {
        /** In one or two sentences. */
        public List<String> lines() {
            List<String> lines = new ArrayList<>();
            lines.add(String.format(
                    Locale.ROOT,
                    "machine: %.0f %% of the processors for others, longest stall %.2f s, the same work took %.2f times as long at the end",
                    foreignShare * 100,
                    stallSeconds,
                    slowdown));
            if (isDisturbed()) {
                lines.add("THE MACHINE WAS DISTURBED: read the ratios, not the figures");
            }
            return lines;
        }

        boolean isDisturbed() {
            return foreignShare > 0.1 || stallSeconds > 1 || slowdown > 1.25 || slowdown < 0.8;
        }
    }
}
