package dev.muster.runtime.api;

import dev.muster.runtime.web.RetryStream;
import dev.muster.runtime.web.ServerSentEvents;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The response of an {@link ApiHandler}, for a server to send.
 *
 * @param status the HTTP status
 * @param headers the headers, including {@code Content-Type} if there is content
 * @param body the body, which must not be modified; empty if there is none or the response is a stream
 * @param events the stream to send instead of a body, or null. The server limits how many are open
 */
@SuppressWarnings("ArrayRecordComponent") // Responses are sent, never compared.
public record ApiResponse(
        int status,
        Map<String, String> headers,
        byte[] body,
        @Nullable ServerSentEvents events) {
    /** Clients rely on these to distinguish a node's reply from a gateway's own response. */
    private static final Map<String, String> COMMON_HEADERS =
            Map.of("Cache-Control", "no-store", "X-Content-Type-Options", "nosniff", "Muster-Response", "1");

    private static final ApiResponse EMPTY = new ApiResponse(204, COMMON_HEADERS, new byte[0], null);
    private static final Map<String, String> JSON_HEADERS = EMPTY.with("Content-Type", "application/json").headers;

    static ApiResponse noContent() {
        return EMPTY;
    }

    static ApiResponse json(byte[] document) {
        return new ApiResponse(200, JSON_HEADERS, document, null);
    }

    static ApiResponse stream(ServerSentEvents events) {
        return new ApiResponse(200, COMMON_HEADERS, EMPTY.body, events)
                .with("Content-Type", "text/event-stream")
                .with("X-Accel-Buffering", "no");
    }

    static ApiResponse problem(int status, String document) {
        return new ApiResponse(status, COMMON_HEADERS, document.getBytes(StandardCharsets.UTF_8), null)
                .with("Content-Type", "application/problem+json");
    }

    /** Returns this problem as a stream that has the document in a comment, and ends at once. */
    ApiResponse toRetryStream() {
        return new ApiResponse(200, headers, RetryStream.body(new String(body, StandardCharsets.UTF_8)), null)
                .with("Content-Type", RetryStream.MEDIA_TYPE);
    }

    ApiResponse with(String name, String value) {
        Map<String, String> extended = new LinkedHashMap<>(headers);
        extended.put(name, value);
        return new ApiResponse(status, Collections.unmodifiableMap(extended), body, events);
    }
}
