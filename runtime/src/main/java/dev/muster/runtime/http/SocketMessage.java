package dev.muster.runtime.http;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A client's message on a WebSocket, which is a request or cancels one:
 *
 * <pre>
 * ID METHOD TARGET LF *(NAME ": " VALUE LF) LF BODY
 * ID "CANCEL"
 * </pre>
 *
 * @param target the path and query; empty for a cancellation
 */
@SuppressWarnings("ArrayRecordComponent") // Messages are never compared.
record SocketMessage(int id, String method, String target, Map<String, String> headers, byte[] body) {
    static final String CANCEL = "CANCEL";

    /** The digest of the cookies that the page has last sent over HTTP, as far as it knows. */
    static final String COOKIES_HEADER = "Muster-Cookies";

    /** A message may set no other, because a proxy cannot remove one that the application trusts. */
    static final List<String> HEADERS = List.of(
            "Accept",
            "Authorization",
            "Content-Type",
            IdempotencyHeaders.FIRST_TRIED,
            IdempotencyHeaders.KEY,
            "Last-Event-ID",
            COOKIES_HEADER,
            SocketTickets.HEADER,
            IdempotencyHeaders.AGE,
            "Muster-Timeout-Ms",
            "traceparent",
            "tracestate");

    private static final Pattern FIRST_LINE =
            Pattern.compile("([1-9][0-9]{0,8}) (?:(GET|POST) (/[!-\"$-~]*+)\n|" + CANCEL + "\\z)");

    private static final Pattern HEADER = Pattern.compile("([A-Za-z-]++): ([ -~]*+)\n");

    /** Throws {@link Refusal} if the message is malformed. */
    static SocketMessage parse(byte[] message) {
        String text = new String(message, StandardCharsets.ISO_8859_1);
        Matcher first = FIRST_LINE.matcher(text);
        if (!first.lookingAt()) {
            throw Refusal.malformed("A message must begin with an id, GET or POST, and a path.");
        }
        int id = Integer.parseInt(first.group(1));
        if (first.group(2) == null) {
            return new SocketMessage(id, CANCEL, "", Map.of(), new byte[0]);
        }
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        Matcher header = HEADER.matcher(text);
        int position = first.end();
        while (!text.startsWith("\n", position)) {
            if (!header.region(position, text.length()).lookingAt()
                    || HEADERS.stream().noneMatch(header.group(1)::equalsIgnoreCase)
                    || headers.put(header.group(1), header.group(2).strip()) != null) {
                throw Refusal.malformed("A header is malformed, repeated, or not allowed on a socket.");
            }
            position = header.end();
        }
        return new SocketMessage(
                id,
                first.group(2).intern(),
                first.group(3),
                headers,
                Arrays.copyOfRange(message, position + 1, message.length));
    }

    /** Returns the request as if it had come with the headers of the socket's handshake. */
    RequestHead toHead(RequestHead handshake) {
        Map<String, List<String>> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.forEach((name, value) -> all.put(name, List.of(value)));
        all.putAll(handshake.headers());
        int question = target.indexOf('?');
        return new RequestHead(
                method,
                question < 0 ? target : target.substring(0, question),
                question < 0 ? "" : target.substring(question + 1),
                all,
                handshake.address(),
                handshake.certificates());
    }
}
