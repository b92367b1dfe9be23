package dev.muster.benchmarks.manynodes;

import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Starves a child process of CPU time by alternating SIGSTOP and SIGCONT, much as an exhausted CPU quota would. */
final class CpuThrottle {
    private static final long PERIOD_MILLIS = 500;

    /**
     * One shell sends all signals, because starting a process for each would take longer than the child may run. Its
     * input also ends if this JVM dies, so the child never stays stopped.
     */
    private static final String SCRIPT =
            "trap '' HUP INT TERM; while read -r signal; do kill -s \"$signal\" \"$1\" || exit; done; kill -s CONT \"$1\"";

    private CpuThrottle() {}

    /** Lets the process run for only {@code percent} of each period, and returns after {@code duration}. */
    static void starve(long pid, int percent, Duration duration) throws IOException, InterruptedException {
        long runningMillis = PERIOD_MILLIS * percent / 100;
        long endNanos = System.nanoTime() + duration.toNanos();
        Process shell = new ProcessBuilder("sh", "-c", SCRIPT, "sh", Long.toString(pid))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (Writer signals = shell.outputWriter(StandardCharsets.UTF_8)) {
            while (System.nanoTime() - endNanos < 0) {
                signals.append("STOP\n").flush();
                Thread.sleep(PERIOD_MILLIS - runningMillis);
                signals.append("CONT\n").flush();
                Thread.sleep(runningMillis);
            }
        }
        if (shell.waitFor() != 0) {
            throw new IllegalStateException("Failed to signal process " + pid);
        }
    }
}
