package dev.muster.harness;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Reads the standard output of a child JVM on a dedicated thread, and calls back for each line and at the end of the
 * stream. The callbacks must not block, because the child blocks once the pipe is full.
 *
 * <p>If the log file cannot be written, the reader prints one error and continues without the log, so that the child
 * does not block.
 */
public final class JvmOutputReader {
    /** When output is logged, longer lines are split at this length. */
    public static final int MAX_LINE_BYTES = 16 * 1024;

    /** How long to wait for the remaining output of a child that has exited. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);

    private final int maxLineBytes;
    private final Consumer<String> onLine;
    private final Runnable onEnd;
    private final CountDownLatch ended = new CountDownLatch(1);
    private OutputStream log;

    private JvmOutputReader(OutputStream log, int maxLineBytes, Consumer<String> onLine, Runnable onEnd) {
        this.log = log;
        this.maxLineBytes = maxLineBytes;
        this.onLine = onLine;
        this.onEnd = onEnd;
    }

    /** Creates a reader for a child that speaks a line protocol. Each line is delivered whole, however long it is. */
    public static JvmOutputReader unlogged(Consumer<String> onLine, Runnable onEnd) {
        return new JvmOutputReader(OutputStream.nullOutputStream(), Integer.MAX_VALUE, onLine, onEnd);
    }

    /** Creates a reader for arbitrary output, which also appends each line to the file {@code log}. */
    public static JvmOutputReader loggedTo(Path log, Consumer<String> onLine, Runnable onEnd) throws IOException {
        OutputStream file = Files.newOutputStream(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        return new JvmOutputReader(file, MAX_LINE_BYTES, onLine, onEnd);
    }

    void start(String name, InputStream source) {
        Thread reader = new Thread(() -> readLines(name, source), "output of " + name);
        reader.setDaemon(true);
        reader.start();
    }

    private void readLines(String name, InputStream source) {
        try (InputStream in = new BufferedInputStream(source, MAX_LINE_BYTES)) {
            ByteArrayOutputStream line = new ByteArrayOutputStream();
            for (int next = in.read(); next >= 0; next = in.read()) {
                if (next == '\n' || line.size() == maxLineBytes) {
                    emitLine(name, line);
                }
                if (next != '\n') {
                    line.write(next);
                }
            }
            if (line.size() > 0) {
                emitLine(name, line);
            }
        } catch (IOException closed) {
            // The process has exited and its pipe is closed.
        } finally {
            onEndOfOutput();
        }
    }

    private void emitLine(String name, ByteArrayOutputStream line) {
        onLine.accept(line.toString(StandardCharsets.UTF_8).stripTrailing());
        line.write('\n');
        try {
            line.writeTo(log); // The stream is unbuffered, so the line is in the file when this returns.
        } catch (IOException failure) {
            System.err.println("Failed to write the log of " + name + "; further output is not logged: " + failure);
            closeLog();
        }
        line.reset();
    }

    private void closeLog() {
        try {
            log.close();
        } catch (IOException failure) {
            System.err.println("Failed to close a log file: " + failure);
        }
        log = OutputStream.nullOutputStream();
    }

    void onEndOfOutput() {
        onEnd.run();
        closeLog();
        ended.countDown();
    }

    /** Waits briefly until all output of an exited child has been read. */
    void awaitEnd(String name) throws InterruptedException {
        if (!ended.await(DRAIN_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
            System.err.println("The output of " + name
                    + " is still open after it exited; a process that it started may be holding the pipe");
        }
    }
}
