package dev.muster.runtime.source;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One record of a partitioned log. Its arrays must not be modified.
 *
 * @param nextPosition the {@linkplain LogReader position} right after this record
 * @param keyBytes null if the record has no key
 * @param valueBytes null if the record is a tombstone
 */
@SuppressWarnings("ArrayRecordComponent") // Records are identified by partition and offset, and not compared.
public record LogRecord(
        String partition,
        long offset,
        String nextPosition,
        Instant timestamp,
        byte @Nullable [] keyBytes,
        byte @Nullable [] valueBytes,
        List<Header> headers) {
    /** A header of a record. Several headers may have the same name. */
    @SuppressWarnings("ArrayRecordComponent") // Not compared.
    public record Header(String name, byte @Nullable [] value) {}

    public LogRecord {
        headers = List.copyOf(headers);
    }

    /**
     * Returns the key as text, for use as an entity id.
     *
     * @throws UnreadableRecord if the key is missing, empty, longer than 1 KiB or not UTF-8
     */
    public String key() {
        if (keyBytes == null || keyBytes.length == 0 || keyBytes.length > 1024) {
            throw new UnreadableRecord("the record needs a key of 1 to 1024 bytes");
        }
        return decode(keyBytes, "key");
    }

    /**
     * Returns the value.
     *
     * @throws UnreadableRecord if the record is a tombstone
     */
    public byte[] value() {
        if (valueBytes == null) {
            throw new UnreadableRecord("the record has no value");
        }
        return valueBytes;
    }

    /**
     * Returns the value as text.
     *
     * @throws UnreadableRecord if the record is a tombstone, or its value is not UTF-8
     */
    public String text() {
        return decode(value(), "value");
    }

    /** Returns the approximate number of bytes in the key, the value and the headers. */
    public int size() {
        int size = lengthOf(keyBytes) + lengthOf(valueBytes);
        for (Header header : headers) {
            size += header.name().length() + lengthOf(header.value());
        }
        return size;
    }

    private static int lengthOf(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }

    /** A lenient decoder would map different keys to one entity. */
    private static String decode(byte[] bytes, String part) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException malformed) {
            throw new UnreadableRecord("the record's " + part + " is not UTF-8", malformed);
        }
    }

    /** Leaves out the contents, so that logs do not contain them. */
    @Override
    public String toString() {
        return "offset " + offset + " of partition " + partition;
    }
}
