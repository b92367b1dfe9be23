package dev.muster.suites;

import dev.muster.persistence.EntityEvent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The output of an at-least-once consumer. All nodes append to one file, so a killed node loses nothing that it has
 * handled.
 */
final class ConsumedEvents {
    private static final Path FILE = Path.of("target", "consumed-events");

    private ConsumedEvents() {}

    static void clear() throws IOException {
        Files.writeString(FILE, "");
    }

    /** The event handler to register as the consumer. */
    static CompletionStage<Void> append(EntityEvent<?> event) {
        try {
            Files.writeString(FILE, describe(event.entityId(), event.event()) + "\n", StandardOpenOption.APPEND);
            return CompletableFuture.completedFuture(null);
        } catch (IOException failed) {
            return CompletableFuture.failedFuture(failed);
        }
    }

    /** Returns the events in the order of their first delivery. */
    static List<String> distinct() {
        try {
            return Files.readAllLines(FILE).stream().distinct().toList();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    static String describe(String entityId, Object event) {
        return entityId + " " + event;
    }
}
