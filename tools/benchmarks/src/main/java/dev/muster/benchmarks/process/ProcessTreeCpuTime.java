package dev.muster.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;

/** Reads from Linux's {@code /proc} the CPU time of a process and its descendants, including those that have exited. */
public final class ProcessTreeCpuTime {
    static final double TICKS_PER_SECOND = 100;

    private ProcessTreeCpuTime() {}

    /** Returns the CPU time used so far, in steps of 10 ms per process, or 0 if {@code /proc} is unavailable. */
    public static double seconds(ProcessHandle root) {
        long ticks = Stream.concat(Stream.of(root), root.descendants())
                .mapToLong(process -> readTicks(process.pid()))
                .sum();
        return ticks / TICKS_PER_SECOND;
    }

    private static long readTicks(long pid) {
        try {
            return parseTicks(Files.readString(Path.of("/proc/" + pid + "/stat")));
        } catch (IOException ended) {
            return 0;
        }
    }

    /**
     * Returns the CPU ticks of a process and its terminated children. The process name precedes the numbers and may
     * contain spaces.
     */
    private static long parseTicks(String statLine) {
        String afterName = statLine.substring(statLine.lastIndexOf(')') + 2);
        return Arrays.stream(afterName.split(" ", -1))
                .skip(11)
                .limit(4)
                .mapToLong(Long::parseLong)
                .sum();
    }
}
