package dev.muster.sharding.bridge;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entities.foundation.request.RequestFingerprint.Hash;
import dev.muster.entityapi.protocol.TypeProtocol;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.SortedMap;
import java.util.TreeMap;

/** Computes a {@link RequestFingerprint}. Fingerprints are stored, so these rules must never change. */
final class RequestHasher {
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES) // The keys of a map are the caller's data.
            .build();

    private RequestHasher() {}

    /**
     * Hashes a request and the JSON that it was decoded from.
     *
     * @param sentName the versioned wire name under which the JSON was sent
     * @param request the decoded request, after its upcast if it has one
     */
    static RequestFingerprint fingerprint(TypeProtocol protocol, String sentName, byte[] json, Object request) {
        return new RequestFingerprint(
                Hash.of(sentName, normalize(json)), Hash.of(protocol.encodeRequestCanonically(request)));
    }

    /** Returns a form that does not depend on white space, escapes, the order of members or the notation of numbers. */
    private static byte[] normalize(byte[] json) {
        try (JsonParser in = JSON.createParser(json)) {
            StringBuilder out = new StringBuilder();
            if (in.nextToken() == null) {
                out.append("{}");
            } else {
                appendValue(in, out);
            }
            return out.toString().getBytes(StandardCharsets.UTF_8);
        } catch (IOException | NumberFormatException | ArithmeticException beyondLimits) {
            return json; // For example, an exponent that BigDecimal cannot represent.
        }
    }

    private static void appendValue(JsonParser in, StringBuilder out) throws IOException {
        switch (in.currentToken()) {
            case START_OBJECT -> appendObject(in, out);
            case START_ARRAY -> {
                out.append('[');
                while (in.nextToken() != JsonToken.END_ARRAY) {
                    appendValue(in, out);
                }
                out.append(']');
            }
            case VALUE_STRING -> appendString(in.getText(), out);
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT ->
                out.append(in.getDecimalValue().stripTrailingZeros()).append(',');
            default -> out.append(in.getText()).append(',');
        }
    }

    private static void appendObject(JsonParser in, StringBuilder out) throws IOException {
        SortedMap<String, StringBuilder> members = new TreeMap<>();
        for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
            StringBuilder value = new StringBuilder();
            in.nextToken();
            appendValue(in, value);
            members.put(name, value);
        }
        out.append('{');
        members.forEach((name, value) -> {
            appendString(name, out);
            out.append(value);
        });
        out.append('}');
    }

    private static void appendString(String text, StringBuilder out) {
        out.append('"').append(text.length()).append(':').append(text);
    }
}
