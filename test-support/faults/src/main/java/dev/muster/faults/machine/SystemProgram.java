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
 * An executable of the operating system, such as {@code nft} or {@code ip}, with methods to find and run it.
 *
 * @param path the location of the executable
 */
public record SystemProgram(Path path) {
    /** The timeout of one run, which is far longer than any of these programs needs on a working host. */
    public static final long TIMEOUT_SECONDS = 20;
    /** Searched after {@code PATH}, which may omit these directories for an unprivileged user. */
    private static final List<String> SYSTEM_DIRECTORIES = List.of("/usr/sbin", "/sbin", "/usr/bin", "/bin");

    /**
     * The result of one run.
     *
     * @param exitCode the exit code; 0 means success
     * @param output standard output and standard error, merged
     */
    public record Result(int exitCode, String output) {
        public boolean isSuccess() {
            return exitCode == 0;
        }
    }

    /** Looks for the program on {@code PATH} and in the system directories. */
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
     * Like {@link #find}, but fails if the program is not installed.
     *
     * @throws IOException if the program is not found
     */
    public static SystemProgram require(String name) throws IOException {
        return find(name).orElseThrow(() -> new IOException("command not found: " + name));
    }

    /** Returns the command line that runs this program with the given arguments. */
    public List<String> commandLine(String... arguments) {
        List<String> command = new ArrayList<>(List.of(path.toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    /** Runs this program to completion; see {@link #run(List, String)}. */
    public Result run(String input, String... arguments) throws IOException {
        return run(commandLine(arguments), input);
    }

    /**
     * Runs a command to completion. An interrupt does not abort it, because that could leave a change half applied.
     *
     * @param input the text to write to standard input
     * @throws IOException if the command cannot be started or takes longer than {@link #TIMEOUT_SECONDS} seconds
     */
    public static Result run(List<String> command, String input) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            CompletableFuture<String> output = readAsync(() -> readFully(process.getInputStream()));
            try (OutputStream in = process.getOutputStream()) {
                in.write(input.getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                // The process exited before reading all input, and its exit code reports the reason.
            }
            return awaitResult(command, process, output);
        } finally {
            process.destroyForcibly();
        }
    }

    /**
     * Runs a command to completion. Returns empty on success, and otherwise its output or the reason why it could not
     * start or finish.
     */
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
                        // The timeout is needed because a child of the process may keep the output open.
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

    /**
     * Runs a blocking read on a dedicated thread, because the common pool may be full of tasks that wait for its
     * result.
     */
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
