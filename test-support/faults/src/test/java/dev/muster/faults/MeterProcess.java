package dev.muster.faults;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Controls a {@link Meter} that runs as a child process at a network attachment. Not thread safe. */
public final class MeterProcess implements AutoCloseable {
    private static final long MAX_SECONDS = 120;

    private final Process process;
    private final BufferedReader answers;
    private final Path errors;

    private MeterProcess(Process process, Path errors) {
        this.process = process;
        this.answers = process.inputReader(StandardCharsets.UTF_8);
        this.errors = errors;
    }

    /** Starts the process without waiting for it. Call {@link #awaitReady} before sending commands. */
    public static MeterProcess start(Attachment place) throws IOException {
        List<String> command = new ArrayList<>(place.commandPrefix());
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto", "-Xmx128m"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Meter.class.getName()));
        command.addAll(List.of(place.bindHost(), place.host()));
        Path errors = Files.createTempFile("meter", ".err");
        Process process =
                new ProcessBuilder(command).redirectError(errors.toFile()).start();
        return new MeterProcess(process, errors);
    }

    /** Waits until the meter accepts commands. */
    public MeterProcess awaitReady() {
        if (!readLine().equals("ready")) {
            throw new AssertionError("a meter does not start: " + errorText());
        }
        return this;
    }

    /** Sends a command and returns the response. */
    public String ask(String command) {
        begin(command);
        return end();
    }

    /** Sends a command and returns the numeric values of the response. */
    public Map<String, Long> askNumbers(String command) {
        return MeterFigures.values(ask(command));
    }

    /** Sends a command without waiting. {@link #end} returns the response. */
    public void begin(String command) {
        try {
            process.getOutputStream().write((command + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
        } catch (IOException failed) {
            throw new UncheckedIOException("a meter does not take [" + command + "]: " + errorText(), failed);
        }
    }

    /** Waits for the response to the command sent by {@link #begin}. */
    public String end() {
        String answer = readLine();
        if (answer.startsWith("error")) {
            throw new AssertionError(answer + " " + errorText());
        }
        return answer;
    }

    /**
     * Returns the statistics since the previous call, once {@code expected} frames have arrived or none has for
     * {@code quietMillis}.
     */
    public MeterFigures figures(int expected, long quietMillis) {
        return MeterFigures.parse(ask("figures " + expected + " " + quietMillis + " 15000"));
    }

    private String readLine() {
        CompletableFuture<String> line = new CompletableFuture<>();
        Meter.daemon("answer", () -> {
            try {
                line.complete("" + answers.readLine());
            } catch (IOException failed) {
                line.completeExceptionally(failed);
            }
        });
        try {
            return line.get(MAX_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException | ExecutionException | TimeoutException failed) {
            throw new AssertionError("a meter does not answer: " + errorText(), failed);
        }
    }

    private String errorText() {
        try {
            return Files.readString(errors);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Returns the meter's own process, not that of a wrapper command. */
    public Process process() {
        return process;
    }

    /** Kills the process and waits for it to exit. */
    @Override
    public void close() {
        process.destroyForcibly();
        try {
            process.waitFor(5, TimeUnit.SECONDS);
            Files.deleteIfExists(errors);
        } catch (InterruptedException | IOException failed) {
            throw new AssertionError(failed);
        }
    }
}
