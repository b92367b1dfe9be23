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
public final class Output {
    /** The longest line that is logged; a longer one is broken. */
    public static final int MAX_LINE_BYTES = 16 * 1024;

    /** How long the last lines of a JVM that is gone may take. */
    private static final Duration END_TIMEOUT = Duration.ofSeconds(2);

    private final int maxLineBytes;
    private final Consumer<String> lines;
    private final Runnable end;
    private final CountDownLatch ended = new CountDownLatch(1);
    private OutputStream log;

    private Output(OutputStream log, int maxLineBytes, Consumer<String> lines, Runnable end) {
        this.log = log;
        this.maxLineBytes = maxLineBytes;
        this.lines = lines;
        this.end = end;
    }

    /** For a JVM that answers in lines: each is handed on whole, however long. */
    public static Output lines(Consumer<String> lines, Runnable end) {
        return new Output(OutputStream.nullOutputStream(), Integer.MAX_VALUE, lines, end);
    }

    /** For a JVM that may write anything: each line is also appended to {@code log}. */
    public static Output logged(Path log, Consumer<String> lines, Runnable end) throws IOException {
        OutputStream file = Files.newOutputStream(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        return new Output(file, MAX_LINE_BYTES, lines, end);
    }

    void begin(String name, InputStream source) {
        Thread reader = new Thread(() -> read(name, source), "output of " + name);
        reader.setDaemon(true);
        reader.start();
    }

    private void read(String name, InputStream source) {
        try (InputStream in = new BufferedInputStream(source, MAX_LINE_BYTES)) {
            ByteArrayOutputStream line = new ByteArrayOutputStream();
            for (int next = in.read(); next >= 0; next = in.read()) {
                if (next == '\n' || line.size() == maxLineBytes) {
                    endLine(name, line);
                }
                if (next != '\n') {
                    line.write(next);
                }
            }
            if (line.size() > 0) {
                endLine(name, line);
            }
        } catch (IOException closed) {
            // the process is gone, and its pipe with it
        } finally {
            close();
        }
    }

    private void endLine(String name, ByteArrayOutputStream line) {
        lines.accept(line.toString(StandardCharsets.UTF_8).stripTrailing());
        line.write('\n');
        try {
            line.writeTo(log); // unbuffered: the line is in the file when this returns
        } catch (IOException failure) {
            System.err.println("the log of " + name + " ends, it cannot be written: " + failure);
            closeLog();
        }
        line.reset();
    }

    private void closeLog() {
        try {
            log.close();
        } catch (IOException failure) {
            System.err.println("closing a log: " + failure);
        }
        log = OutputStream.nullOutputStream();
    }

    void close() {
        end.run();
        closeLog();
        ended.countDown();
    }

    /** Waits until all output of a JVM that has ended is read, but not for long. */
    void awaitEnd(String name) throws InterruptedException {
        if (!ended.await(END_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
            System.err.println("the output of " + name + " does not end: a process that it started still holds it");
        }
    }
}
