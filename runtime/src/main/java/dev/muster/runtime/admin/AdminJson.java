package dev.muster.runtime.admin;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.membership.wire.Unicode;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Converts records, collections and JSON trees to and from JSON. Jackson is loaded on first use, so that it does not
 * slow down startup. Thread safe.
 */
public final class AdminJson {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final int MAX_REASON_LENGTH = 500;

    private AdminJson() {}

    /** Serializes a value as a single line. */
    public static String toJson(Object value) {
        try {
            return MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    static byte[] toBytes(Object value) {
        try {
            return MAPPER.writeValueAsBytes(value);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    static JsonNode parse(byte[] document) {
        try {
            return MAPPER.readTree(document);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static ObjectNode toTree(Record value) {
        return MAPPER.valueToTree(value);
    }

    public static ObjectNode newObject() {
        return MAPPER.createObjectNode();
    }

    /** Truncates the reason for a failure, so that many rows fit into one reply. */
    public static String abbreviateReason(String reason) {
        return Unicode.abbreviate(reason, MAX_REASON_LENGTH);
    }

    /** Reads a member's row, ignoring the fields that the record lacks. */
    static <T> T toRecord(JsonNode row, Class<T> type) {
        try {
            return MAPPER.reader()
                    .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .treeToValue(row, type);
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }
}
