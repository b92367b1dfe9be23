package dev.muster.runtime.http;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * How a page gets its WebSocket. It first requests a stream over HTTP, and says in {@code Accept} that it could use a
 * socket. The server then only tells it where the socket is, so a server without one costs no extra request.
 */
final class SocketHandshake {
    private static final String OFFER_HEADER = "Muster-Socket";
    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{22}==");

    private SocketHandshake() {}

    static boolean asksForOffer(RequestHead request) {
        return request.method().equals("GET")
                && request.header("Accept").orElse("").contains("muster-socket=1");
    }

    /** The request's path lets the page find a prefix that a proxy has removed. */
    static Response offer(RequestHead request, String socketPath, String ticket, Map<String, String> siteHeaders) {
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.putAll(siteHeaders);
        headers.put(OFFER_HEADER, socketPath + " " + request.rawPath() + " " + cookiesOf(request) + " " + ticket);
        headers.put("Access-Control-Expose-Headers", OFFER_HEADER);
        headers.put("Cache-Control", "no-store");
        return new Response(204, headers, new byte[0]);
    }

    /** Returns a digest that shows a change of the cookies, but is too short to reveal them to a script. */
    static String cookiesOf(RequestHead request) {
        CRC32 digest = new CRC32();
        digest.update(sha1(request.header("Cookie").orElse("")));
        return Long.toHexString(digest.getValue());
    }

    static boolean isUpgrade(RequestHead request, String socketPath) {
        return request.rawPath().equals(socketPath)
                && request.method().equals("GET")
                && request.header("Upgrade").orElse("").equalsIgnoreCase("websocket");
    }

    /** Returns {@code Sec-WebSocket-Accept} (RFC 6455, section 4.2.2), or throws {@link Refusal}. */
    static String accept(RequestHead upgrade) {
        String key = upgrade.header("Sec-WebSocket-Key").orElse("");
        if (!KEY.matcher(key).matches()
                || !upgrade.header("Sec-WebSocket-Version").orElse("").equals("13")) {
            throw Refusal.malformed("A WebSocket needs Sec-WebSocket-Version 13 and a Sec-WebSocket-Key.");
        }
        return Base64.getEncoder().encodeToString(sha1(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"));
    }

    /** Returns the handshake with only those headers that apply to every request on its socket. */
    static RequestHead withSharedHeaders(RequestHead upgrade) {
        Map<String, List<String>> shared = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        upgrade.headers().forEach((name, values) -> {
            String lower = name.toLowerCase(Locale.ROOT);
            boolean isOwn = lower.equals("upgrade")
                    || lower.equals("connection")
                    || lower.startsWith("sec-websocket-")
                    || SocketMessage.HEADERS.stream().anyMatch(name::equalsIgnoreCase);
            if (!isOwn || lower.equals("authorization")) {
                shared.put(name, List.copyOf(values));
            }
        });
        return new RequestHead("GET", "", "", shared, upgrade.address(), upgrade.certificates());
    }

    private static byte[] sha1(String text) {
        try {
            return MessageDigest.getInstance("SHA-1").digest(text.getBytes(StandardCharsets.ISO_8859_1));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-1", e);
        }
    }
}
