package dev.muster.benchmarks.workflows;

import dev.muster.benchmarks.process.ProcessTreeCpuTime;
import dev.muster.harness.WorkDirectory;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Temporal's development server on the loopback interface, with a SQLite file in a temporary directory. */
final class TemporalDevServer implements AutoCloseable {
    private static final String HOST = "127.0.0.1";

    private final WorkDirectory directory;
    private final int port;
    private final Process process;

    /** Starts the server without waiting for it. It stops when it is closed or this JVM exits. */
    TemporalDevServer() throws IOException {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        directory = WorkDirectory.createTemporary("muster-bench-temporal");
        ProcessBuilder command = new ProcessBuilder(
                        "temporal",
                        "server",
                        "start-dev",
                        "--headless",
                        "--ip=" + HOST,
                        "--port=" + port,
                        "--db-filename=" + directory.path().resolve("temporal.db"))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        // The version check would contact Temporal's own servers.
        command.environment().put("TEMPORAL_VERSION_CHECK_DISABLED", "true");
        process = command.start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    }

    /** Returns whether the {@code temporal} executable is on the {@code PATH}. */
    static boolean isInstalled() {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, "temporal")));
    }

    static String version() throws IOException {
        try (InputStream out =
                new ProcessBuilder("temporal", "--version").start().getInputStream()) {
            return new String(out.readAllBytes(), StandardCharsets.UTF_8).strip();
        }
    }

    String address() {
        return HOST + ":" + port;
    }

    double cpuSeconds() {
        return ProcessTreeCpuTime.seconds(process.toHandle());
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        directory.close();
    }
}
