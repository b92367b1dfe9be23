package dev.muster.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** Reads from Linux's {@code /proc} the CPU time used by all processes other than this one and its descendants. */
final class ExternalCpuTime {
    private ExternalCpuTime() {}

    /**
     * Returns the external CPU time since boot, including time stolen by the hypervisor, or 0 if {@code /proc} is
     * unavailable.
     */
    static double secondsSinceBoot() {
        try {
            return busyTicks(Files.readAllLines(Path.of("/proc/stat"))) / ProcessTreeCpuTime.TICKS_PER_SECOND
                    - ProcessTreeCpuTime.seconds(ProcessHandle.current());
        } catch (IOException noLinux) {
            return 0;
        }
    }

    /**
     * Sums all columns of the first line except idle and iowait. The columns are user, nice, system, idle, iowait, irq,
     * softirq and steal.
     */
    private static long busyTicks(List<String> lines) {
        long[] ticks = Arrays.stream(lines.get(0).replaceFirst("cpu +", "").split(" ", -1))
                .mapToLong(Long::parseLong)
                .toArray();
        return ticks[0] + ticks[1] + ticks[2] + ticks[5] + ticks[6] + ticks[7];
    }
}
