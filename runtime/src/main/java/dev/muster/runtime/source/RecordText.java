package dev.muster.runtime.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of a record that may become a dead letter: its offset, timestamp, next position, key, value, and the
 * name and value of each header, separated by commas. All but the first two are in Base64, with a dash for null.
 */
final class RecordText {
    /** Each message of a record stores a copy. Beyond this sum, the copies have neither a value nor headers. */
    private static final int MAX_COPIED_BYTES = 4 << 20;

    private RecordText() {}

    static String encode(LogRecord record, int copies) {
        boolean isWhole = (long) record.size() * copies <= MAX_COPIED_BYTES;
        StringJoiner text = new StringJoiner(",")
                .add(Long.toString(record.offset()))
                .add(record.timestamp().toString())
                .add(toText(record.nextPosition().getBytes(UTF_8)))
                .add(toText(record.keyBytes()))
                .add(toText(isWhole ? record.valueBytes() : null));
        if (isWhole) {
            record.headers()
                    .forEach(header ->
                            text.add(toText(header.name().getBytes(UTF_8))).add(toText(header.value())));
        }
        return text.toString();
    }

    /** Keeps only what locates the record in its log. */
    static String withoutContents(String text) {
        return String.join(",", List.of(text.split(",", 4)).subList(0, 3)) + ",-,-";
    }

    static LogRecord decode(String partition, String text) {
        String[] parts = text.split(",", -1);
        List<LogRecord.Header> headers = new ArrayList<>();
        for (int index = 5; index < parts.length; index += 2) {
            headers.add(new LogRecord.Header(toString(parts[index]), toBytes(parts[index + 1])));
        }
        return new LogRecord(
                partition,
                Long.parseLong(parts[0]),
                toString(parts[2]),
                Instant.parse(parts[1]),
                toBytes(parts[3]),
                toBytes(parts[4]),
                headers);
    }

    private static String toText(byte @Nullable [] bytes) {
        return bytes == null ? "-" : Base64.getEncoder().encodeToString(bytes);
    }

    private static byte @Nullable [] toBytes(String part) {
        return part.equals("-") ? null : Base64.getDecoder().decode(part);
    }

    private static String toString(String part) {
        return new String(Objects.requireNonNull(toBytes(part)), UTF_8);
    }
}
