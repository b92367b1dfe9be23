package dev.muster.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** The processor time of other processes than this one and those that it has started, as Linux counts it in {@code /proc}. */
final class ExternalCpuTime {
    private static final double TICKS_PER_SECOND = 100;

    private ExternalCpuTime() {}

    /** Since the machine started, with what the hypervisor took; 0 where the system does not tell. */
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

    /** All but idle time, from the first line: user, nice, system, idle, iowait, irq, softirq, steal. */
    private static long busyTicks(List<String> lines) {
        long[] ticks = Arrays.stream(lines.get(0).replaceFirst("cpu +", "").split(" ", -1))
                .mapToLong(Long::parseLong)
                .toArray();
        return ticks[0] + ticks[1] + ticks[2] + ticks[5] + ticks[6] + ticks[7];
    }

    /** Time of a process and of its children that have ended; its name, which comes first, may have blanks. */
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
