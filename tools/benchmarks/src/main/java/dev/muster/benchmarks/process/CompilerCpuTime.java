package dev.muster.benchmarks.process;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads from Linux's {@code /proc} the CPU time of a JVM's JIT compilers. */
public final class CompilerCpuTime {
    private CompilerCpuTime() {}

    /** Returns the CPU time so far of the compiler threads that are still running. */
    public static long nanos(long pid) throws IOException {
        long nanos = 0;
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
            for (Path thread : threads) {
                try {
                    if (Files.readString(thread.resolve("comm")).contains(" Compiler")) {
                        nanos += Long.parseLong(
                                Files.readString(thread.resolve("schedstat")).split(" ", 2)[0]);
                    }
                } catch (IOException ended) {
                    // The thread has ended since the directory was listed.
                }
            }
        }
        return nanos;
    }
}
