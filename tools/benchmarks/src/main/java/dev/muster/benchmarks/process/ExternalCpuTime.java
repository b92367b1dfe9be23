package dev.muster.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Reads from Linux's {@code /proc} the CPU time used by all processes other than this one and its descendants. */
final class ExternalCpuTime {
    private static final double TICKS_PER_SECOND = 100;

    private ExternalCpuTime() {}

    /**
     * Returns the external CPU time since boot, including time stolen by the hypervisor, or 0 if {@code /proc} is
     * unavailable.
     */
    static double secondsSinceBoot() {
        try {
            long ownTicks = Stream.concat(
                            Stream.of(ProcessHandle.current()),
                            ProcessHandle.current().descendants())
                    .mapToLong(process -> readProcessTicks(process.pid()))
                    .sum();
            return (busyTicks(Files.readAllLines(Path.of("/proc/stat"))) - ownTicks) / TICKS_PER_SECOND;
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

    /**
     * Returns the CPU ticks of a process and its terminated children. The process name precedes the numbers and may
     * contain spaces.
     */
    private static long parseProcessTicks(String statLine) {
        String afterName = statLine.substring(statLine.lastIndexOf(')') + 2);
        return Arrays.stream(afterName.split(" ", -1))
                .skip(11)
                .limit(4)
                .mapToLong(Long::parseLong)
                .sum();
    }

    private static long readProcessTicks(long pid) {
        try {
            return parseProcessTicks(Files.readString(Path.of("/proc/" + pid + "/stat")));
        } catch (IOException ended) {
            return 0;
        }
    }
}
