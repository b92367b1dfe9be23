package dev.muster.runtime.http;

import java.util.Map;

/** A complete response. The server omits the body where HTTP forbids one, as in the response to HEAD. */
@SuppressWarnings("ArrayRecordComponent") // Responses are sent, never compared.
public record Response(int status, Map<String, String> headers, byte[] body) {
    /** Tells a page to send a request over HTTP instead of its WebSocket. Nothing has been done. */
    public static final Response USE_HTTP = new Response(421, Map.of(), new byte[0]);

    /** Returns whether the status allows a body. */
    public boolean allowsBody() {
        return status != 204 && status != 304;
    }
}
