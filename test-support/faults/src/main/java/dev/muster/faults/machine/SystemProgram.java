package dev.muster.faults.machine;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A program of the system.
 *
 * @param path where it is
 */
public record SystemProgram(Path path) {
    /** The longest a run may take: far more than any of these programs needs, on any host that is worth a test. */
    public static final long TIMEOUT_SECONDS = 20;
    /** Where such programs are, even if the path of an unprivileged login does not name the folders. */
    private static final List<String> SYSTEM_DIRECTORIES = List.of("/usr/sbin", "/sbin", "/usr/bin", "/bin");

    /**
     * What a run has said.
     *
     * @param exitCode 0 if all went well
     * @param output of both of its streams
     */
    public record Result(int exitCode, String output) {
        /** Whether all went well. */
        public boolean isSuccess() {
            return exitCode == 0;
        }
    }

    /** The program of that name, if it is there. */
    public static Optional<SystemProgram> find(String name) {
        String path = System.getenv().getOrDefault("PATH", "");
        return Stream.concat(Stream.of(path.split(File.pathSeparator, -1)), SYSTEM_DIRECTORIES.stream())
                .filter(directory -> !directory.isEmpty())
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst()
                .map(SystemProgram::new);
    }

    /**
     * The program of that name.
     *
     * @throws IOException if it is not there
     */
    public static SystemProgram require(String name) throws IOException {
        return find(name).orElseThrow(() -> new IOException("command not found: " + name));
    }

    /** The words of a command that runs it. */
    public List<String> commandLine(String... arguments) {
        List<String> command = new ArrayList<>(List.of(path.toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    /** Runs it to its end; see {@link #run(List, String)}. */
    public Result run(String input, String... arguments) throws IOException {
        return run(commandLine(arguments), input);
    }

    /**
     * Runs a command to its end; an interrupt does not cut it short, as that would leave half a work.
     *
     * @param input what it reads
     * @throws IOException if it cannot be started or takes longer than {@link #TIMEOUT_SECONDS}; names it
     */
    public static Result run(List<String> command, String input) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            CompletableFuture<String> output = readAsync(() -> readFully(process.getInputStream()));
            try (OutputStream in = process.getOutputStream()) {
                in.write(input.getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                // It has ended before it read all; its exit code says why.
            }
            return awaitResult(command, process, output);
        } finally {
            process.destroyForcibly();
        }
    }

    /** Runs a command to its end. Empty if it succeeded, otherwise what it said; also if there is no such command, or it took too long. */
    public static Optional<String> runAndGetError(String... command) {
        try {
            Result result = run(List.of(command), "");
            String message = result.output().isBlank() ? "exit code " + result.exitCode() : result.output();
            return result.isSuccess() ? Optional.empty() : Optional.of(message.strip());
        } catch (IOException runFailure) {
            return Optional.of(String.valueOf(runFailure.getMessage()));
        }
    }

    private static Result awaitResult(List<String> command, Process process, CompletableFuture<String> output)
            throws IOException {
        boolean isInterrupted = false;
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        try {
            while (true) {
                try {
                    if (process.waitFor(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                        // What it has started may keep its output open.
                        return new Result(process.exitValue(), output.get(TIMEOUT_SECONDS, TimeUnit.SECONDS));
                    }
                    throw timeoutException(command, null);
                } catch (InterruptedException e) {
                    isInterrupted = true;
                } catch (ExecutionException | TimeoutException e) {
                    throw timeoutException(command, e);
                }
            }
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static IOException timeoutException(List<String> command, @Nullable Exception cause) {
        return new IOException("[" + String.join(" ", command) + "] timed out after " + TIMEOUT_SECONDS + " s", cause);
    }

    /** Reads in a thread of its own: the common pool may be busy with what waits for this. */
    public static CompletableFuture<String> readAsync(Supplier<String> readTask) {
        return CompletableFuture.supplyAsync(readTask, work -> {
            Thread reader = new Thread(work, "muster-command-output");
            reader.setDaemon(true);
            reader.start();
        });
    }

    private static String readFully(InputStream stream) {
        try (stream) {
            return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
