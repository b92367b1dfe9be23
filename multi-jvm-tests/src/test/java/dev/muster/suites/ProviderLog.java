package dev.muster.suites;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;

/** A payment provider that all nodes call. It appends each call to a file, which outlives a killed node. */
final class ProviderLog {
    /** The system property that names the file. */
    static final String NAME = "muster.test.provider";

    private static final Path FOLDER = Path.of("target", "providers").toAbsolutePath();

    /** One attempt, with the rate that its caller's release declares. */
    record Call(Instant at, String key, int rate) {}

    private ProviderLog() {}

    /** Records an attempt. One in five then fails with an unknown outcome. Runs in a node's JVM. */
    static CompletionStage<String> call(String key, int rate) {
        String line = Instant.now() + " " + key + " " + rate + "\n";
        try {
            Files.writeString(FOLDER.resolve(System.getProperty(NAME)), line, StandardOpenOption.APPEND);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        return ThreadLocalRandom.current().nextInt(5) == 0
                ? CompletableFuture.failedFuture(new IOException("the connection was reset"))
                : CompletableFuture.completedFuture(key);
    }

    static void clear(String name) throws IOException {
        Files.createDirectories(FOLDER);
        Files.writeString(FOLDER.resolve(name), "");
    }

    /** Returns the calls in the order of their arrival. */
    static List<Call> read(String name) {
        try {
            String text = Files.readString(FOLDER.resolve(name));
            return text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .map(line -> line.split(" ", -1))
                    .map(fields -> new Call(Instant.parse(fields[0]), fields[1], Integer.parseInt(fields[2])))
                    .sorted(Comparator.comparing(Call::at))
                    .toList();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
