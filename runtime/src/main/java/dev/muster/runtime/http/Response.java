package dev.muster.runtime.http;

import java.util.Map;

/** A complete response. The server omits the body where HTTP forbids one, as in the response to HEAD. */
@SuppressWarnings("ArrayRecordComponent") // Responses are sent, never compared.
public record Response(int status, Map<String, String> headers, byte[] body) {
    /** Returns whether the status allows a body. */
    public boolean allowsBody() {
        return status != 204 && status != 304;
    }
}
