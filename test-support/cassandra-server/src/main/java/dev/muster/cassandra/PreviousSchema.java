package dev.muster.cassandra;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The tables of version 2, as earlier releases created them. Nodes use them until an operator upgrades the keyspace. */
public final class PreviousSchema {
    private PreviousSchema() {}

    /** Returns the idempotent statements that create a keyspace with a number of replicas. */
    public static List<String> statements(String keyspace, int replicas) {
        try (InputStream resource = Objects.requireNonNull(PreviousSchema.class.getResourceAsStream("schema-2.cql"))) {
            String script = new String(resource.readAllBytes(), UTF_8)
                    .replaceAll("(?m)^--.*$", "")
                    .replace("${keyspace}", keyspace)
                    .replace("${replication}", "{'class': 'SimpleStrategy', 'replication_factor': " + replicas + "}")
                    .replace(
                            "${second}",
                            Long.toString(Instant.now().minusSeconds(300).getEpochSecond()));
            return Stream.of(script.split(";", -1))
                    .map(String::strip)
                    .filter(statement -> !statement.isEmpty())
                    .toList();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}
