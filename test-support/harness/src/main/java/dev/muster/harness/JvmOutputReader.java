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
 * Reads what one JVM writes, as fast as it comes, in a thread of its own, which hands on each line and then the end. Who takes
 * them must not wait, or the JVM does.
 *
 * <p>A log that cannot be written ends in one message; the JVM is read on, since it would stand still otherwise.
 */
public final class JvmOutputReader {
    /** The longest line that is logged; a longer one is broken. */
    public static final int MAX_LINE_BYTES = 16 * 1024;

    /** How long the last lines of a JVM that is gone may take. */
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

    /** For a JVM that answers in lines: each is handed on whole, however long. */
    public static JvmOutputReader unlogged(Consumer<String> onLine, Runnable onEnd) {
        return new JvmOutputReader(OutputStream.nullOutputStream(), Integer.MAX_VALUE, onLine, onEnd);
    }

    /** For a JVM that may write anything: each line is also appended to {@code log}. */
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
            // the process is gone, and its pipe with it
        } finally {
            close();
        }
    }

    private void emitLine(String name, ByteArrayOutputStream line) {
        onLine.accept(line.toString(StandardCharsets.UTF_8).stripTrailing());
        line.write('\n');
        try {
            line.writeTo(log); // unbuffered: the line is in the file when this returns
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

    void close() {
        onEnd.run();
        closeLog();
        ended.countDown();
    }

    /** Waits until all output of a JVM that has ended is read, but not for long. */
    void awaitEnd(String name) throws InterruptedException {
        if (!ended.await(DRAIN_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
            System.err.println("The output of " + name
                    + " is still open after it exited; a process that it started may be holding the pipe");
        }
    }
}
