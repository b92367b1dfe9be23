package dev.muster.benchmarks.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Queries the machine and the current process for hardware details, CPU time, heap usage and free ports. */
public final class HostMachine {
    private HostMachine() {}

    /**
     * Returns a one-line description of the hardware, operating system and Java version, which is saved with the
     * results.
     */
    public static String describe() {
        return "%d processors%s, %d GiB, %s %s, Java %s"
                .formatted(
                        Runtime.getRuntime().availableProcessors(),
                        processorName().map(name -> " (" + name + ")").orElse(""),
                        Math.round(osBean().getTotalMemorySize() / (double) (1 << 30)),
                        System.getProperty("os.name"),
                        System.getProperty("os.arch"),
                        Runtime.version());
    }

    /** Returns the CPU time that this process has used so far. The kernel counts it in steps of about 10 ms. */
    public static long processCpuNanos() {
        return osBean().getProcessCpuTime();
    }

    /** Runs full collections until the heap stops shrinking, and returns the bytes in use. */
    public static long liveHeapBytes() {
        long used = heapBytesAfterGc();
        for (int attempt = 0; attempt < 5; attempt++) {
            long before = used;
            used = heapBytesAfterGc();
            if (before - used < 1 << 16) {
                break;
            }
        }
        return used;
    }

    /** Returns distinct loopback ports that were free at the time of the call. */
    public static List<Integer> freePorts(int count) {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            List<Integer> ports = new ArrayList<>();
            for (int index = 0; index < count; index++) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
                ports.add(sockets.get(index).getLocalPort());
            }
            for (ServerSocket socket : sockets) {
                socket.close();
            }
            return ports;
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to find a free port on the loopback interface", e);
        }
    }

    private static com.sun.management.OperatingSystemMXBean osBean() {
        return (com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    }

    /** Returns the CPU model from {@code /proc/cpuinfo}, or empty on systems other than Linux. */
    private static Optional<String> processorName() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/cpuinfo"))) {
            return lines.filter(line -> line.startsWith("model name"))
                    .map(line -> line.substring(line.indexOf(':') + 1).trim())
                    .findFirst();
        } catch (IOException | UncheckedIOException absent) {
            return Optional.empty();
        }
    }

    private static long heapBytesAfterGc() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
