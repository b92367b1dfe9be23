package dev.muster.runtime.http;

import java.util.LinkedHashMap;
import java.util.Map;

/** The refusal of a request that has not been read completely. Its message is safe to send to the client. */
@SuppressWarnings("serial") // Never serialized.
public final class Refusal extends RuntimeException {
    /** Why a request is refused. */
    public enum Reason {
        MALFORMED,
        HEAD_TOO_LARGE,
        BODY_TOO_LARGE,
        TOO_SLOW,
        NO_MEMORY,
        TOO_MANY_CONNECTIONS,
        NO_SOCKET
    }

    private final Reason reason;
    private final Map<String, String> headers;

    private Refusal(Reason reason, String detail) {
        this(reason, detail, Map.of());
    }

    private Refusal(Reason reason, String detail, Map<String, String> headers) {
        super(detail, null, false, false);
        this.reason = reason;
        this.headers = headers;
    }

    public static Refusal bodyTooLarge(int maxBytes) {
        return new Refusal(Reason.BODY_TOO_LARGE, "A body may have at most " + maxBytes + " bytes.");
    }

    public static Refusal noMemory() {
        return new Refusal(Reason.NO_MEMORY, "This node has no memory for the request now. Try again later.");
    }

    public static Refusal tooManyConnections() {
        return new Refusal(Reason.TOO_MANY_CONNECTIONS, "This node has reached its limit of connections.");
    }

    static Refusal noSocket() {
        return new Refusal(
                Reason.NO_SOCKET,
                "This node offers no WebSocket to this host name, origin or proxy; see muster.web-names and muster.web-sockets.");
    }

    static Refusal invalidHandshake() {
        return new Refusal(
                Reason.MALFORMED,
                "A WebSocket needs Connection: Upgrade, Sec-WebSocket-Version 13 and a Sec-WebSocket-Key.",
                Map.of("Sec-WebSocket-Version", SocketHandshake.VERSION));
    }

    static Refusal malformed(String detail) {
        return new Refusal(Reason.MALFORMED, detail);
    }

    static Refusal headTooLarge(int maxBytes) {
        return new Refusal(
                Reason.HEAD_TOO_LARGE,
                "The request line may have at most " + maxBytes + " bytes, and the headers " + maxBytes + ".");
    }

    static Refusal tooSlow(long limitMillis) {
        return new Refusal(Reason.TOO_SLOW, "A request must arrive within " + limitMillis + " ms of its first byte.");
    }

    /** Status 408 lets a client repeat a request that it has in transit (RFC 9110, section 15.5.9). */
    static Refusal stopping() {
        return new Refusal(Reason.TOO_SLOW, "This node is shutting down, and no longer waits for a request.");
    }

    public Reason reason() {
        return reason;
    }

    /** Adds the headers that the protocol requires for this refusal. */
    Response complete(Response response) {
        Map<String, String> all = new LinkedHashMap<>(response.headers());
        all.putAll(headers);
        return new Response(response.status(), all, response.body());
    }
}
