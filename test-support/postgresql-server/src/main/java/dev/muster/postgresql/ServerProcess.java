package dev.muster.postgresql;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A server process that exits with this JVM, even if the JVM is killed.
 *
 * <p>The server is the child of a shell whose standard input is a pipe from the JVM. The operating system closes that
 * pipe when the JVM exits, and the shell then signals the server and deletes its directory if that is temporary.
 */
final class ServerProcess {
    static final String HOST = "127.0.0.1";
    static final String LOG = "server.log";

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String SUPERVISOR = """
            signal=$1 log=$2 temporary=$3; shift 3
            exec 3<&0
            "$@" >>"$log" 2>&1 3<&- &
            server=$!
            (read -r line <&3; : >orphaned; kill -s "$signal" $server; kill -s CONT $server) >/dev/null &
            watcher=$!
            echo $server
            wait $server
            kill $watcher
            wait
            if [ -e orphaned ] && [ -n "$temporary" ]; then rm -rf "$temporary"; else rm -f orphaned; fi
            """;

    private final ServerDirectory directory;
    private final Process supervisor;
    private final long pid;
    private final int logStart;

    /** Starts {@code command}, which receives {@code exitSignal} when this JVM exits. */
    ServerProcess(ServerDirectory directory, String exitSignal, List<String> command) {
        this.directory = directory;
        this.logStart = directory.read(LOG).length();
        List<String> supervised = new ArrayList<>();
        // In its own session the server does not receive the terminal's Ctrl-C, so its clients can stop first.
        Programs.find("setsid").ifPresent(setsid -> supervised.add(setsid.toString()));
        supervised.addAll(List.of("sh", "-c", SUPERVISOR, "supervisor", exitSignal, LOG));
        supervised.add(directory.isTemporary() ? directory.resolve("").toString() : "");
        supervised.addAll(command);
        try {
            supervisor = directory
                    .processBuilder(supervised)
                    .redirectError(Redirect.DISCARD)
                    .start();
            try (BufferedReader output = supervisor.inputReader(UTF_8)) {
                String line = output.readLine();
                if (line == null) {
                    throw new IllegalStateException("Failed to start a shell for " + command.get(0));
                }
                pid = Long.parseLong(line);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static int freePort() {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    long pid() {
        return pid;
    }

    boolean isAlive() {
        return supervisor.isAlive();
    }

    /** Returns what this process has logged, without the output of earlier runs. */
    String log() {
        String log = directory.read(LOG);
        return log.substring(Math.min(logStart, log.length()));
    }

    void signal(String signal) {
        send(signal, List.of(pid));
    }

    /** Signals the server and its children. The server is suspended first, so that it cannot fork another child. */
    void signalAll(String signal) {
        signal("STOP");
        List<Long> pids = new ArrayList<>();
        ProcessHandle.of(pid).ifPresent(server -> server.descendants().forEach(child -> pids.add(child.pid())));
        pids.add(pid);
        send(signal, pids);
    }

    void awaitExit() {
        await("the server to exit", () -> !isAlive());
    }

    /** Polls a condition. An interrupt does not end the wait, so that an interrupted test still cleans up. */
    void await(String description, BooleanSupplier condition) {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        boolean interrupted = false;
        try {
            while (!condition.getAsBoolean()) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new IllegalStateException("Timed out after " + TIMEOUT.toSeconds() + " s waiting for "
                            + description + ". The server logged:\n" + log());
                }
                try {
                    Thread.sleep(20);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void send(String signal, List<Long> pids) {
        if (isAlive()) {
            // A process may exit at any moment, so a failure to signal it is not an error.
            List<String> command = new ArrayList<>(List.of("sh", "-c", "kill -s \"$@\"; true", "kill", signal));
            pids.forEach(target -> command.add(target.toString()));
            directory.run(command.toArray(String[]::new));
        }
    }
}
