package dev.muster.suites;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One file to which all processes append what has become of each request, so that it survives them. */
final class RequestLedger {
    private static final CompletableFuture<Path> FILE = new CompletableFuture<>();

    enum Fact {
        /** A tell returned, or an ask got its reply. */
        ACCEPTED,
        /** A tell threw, or an ask failed with the outcome {@code NOT_APPLIED}. */
        REFUSED,
        /** An ask failed with another outcome. */
        UNKNOWN,
        SENT,
        CHARGED
    }

    record Line(Fact fact, String id) {}

    private RequestLedger() {}

    /** Names the file in a node's process. Until then, {@link #append} waits. */
    static void open(Path file) {
        FILE.complete(file);
    }

    /** Uses a stream, because a channel would fail on an interrupted thread. */
    static void append(Fact fact, String id) {
        try (OutputStream out = new FileOutputStream(FILE.join().toFile(), true)) {
            out.write((fact + " " + id + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    static List<Line> read(Path file) {
        try {
            String text = Files.readString(file);
            return text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .map(line -> line.split(" ", 2))
                    .map(parts -> new Line(Fact.valueOf(parts[0]), parts[1]))
                    .toList();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
