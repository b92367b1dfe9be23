package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.process.CompilerCpuTime;
import dev.muster.benchmarks.process.ProcessTreeCpuTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Counters that Linux keeps for a JVM and its network, at one moment or as the difference of two moments.
 *
 * @param seconds the time on the monotonic clock
 * @param cpuSeconds the CPU time of the JVM without its JIT compilers
 * @param packets the packets on the loopback interface, from all processes in the network namespace
 * @param bytes the size of those packets
 */
record ResourceUsage(double seconds, double cpuSeconds, long packets, long bytes) {
    static ResourceUsage read(long pid) throws IOException {
        ProcessHandle jvm =
                ProcessHandle.of(pid).orElseThrow(() -> new IllegalStateException("The nodes' JVM has exited"));
        double cpuSeconds = ProcessTreeCpuTime.seconds(jvm) - CompilerCpuTime.nanos(pid) / 1e9;
        String[] loopback = Files.readAllLines(Path.of("/proc/net/dev")).stream()
                .map(line -> line.strip().split("[: ]+", -1))
                .filter(columns -> columns[0].equals("lo"))
                .findFirst()
                .orElseThrow();
        return new ResourceUsage(
                System.nanoTime() / 1e9, cpuSeconds, Long.parseLong(loopback[2]), Long.parseLong(loopback[1]));
    }

    ResourceUsage minus(ResourceUsage earlier) {
        return new ResourceUsage(
                seconds - earlier.seconds,
                cpuSeconds - earlier.cpuSeconds,
                packets - earlier.packets,
                bytes - earlier.bytes);
    }
}
