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

/** The opening handshake of a WebSocket (RFC 6455, section 4.2). */
final class SocketHandshake {
    static final String VERSION = "13";

    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{22}==");
    private static final Pattern COMMA = Pattern.compile(",");

    private SocketHandshake() {}

    static boolean isUpgrade(RequestHead request, String socketPath) {
        return request.rawPath().equals(socketPath)
                && request.method().equals("GET")
                && request.header("Upgrade").orElse("").equalsIgnoreCase("websocket");
    }

    /** Returns {@code Sec-WebSocket-Accept} (RFC 6455, section 4.2.2), or throws {@link Refusal}. */
    static String accept(RequestHead upgrade) {
        String key = upgrade.header("Sec-WebSocket-Key").orElse("");
        boolean isUpgraded = upgrade.headers().getOrDefault("Connection", List.of()).stream()
                .flatMap(COMMA::splitAsStream)
                .anyMatch(option -> option.strip().equalsIgnoreCase("upgrade"));
        if (!isUpgraded
                || !KEY.matcher(key).matches()
                || !upgrade.header("Sec-WebSocket-Version").orElse("").equals(VERSION)) {
            throw Refusal.invalidHandshake();
        }
        return Base64.getEncoder().encodeToString(sha1(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"));
    }

    /** Returns the handshake with only those headers that apply to every call on its socket. */
    static RequestHead withSharedHeaders(RequestHead upgrade) {
        Map<String, List<String>> shared = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        upgrade.headers().forEach((name, values) -> {
            String lower = name.toLowerCase(Locale.ROOT);
            boolean isOwn = lower.equals("upgrade")
                    || lower.equals("connection")
                    || lower.startsWith("sec-websocket-")
                    || SocketMessage.HEADERS.stream().anyMatch(name::equalsIgnoreCase);
            if (!isOwn || lower.equals("authorization")) {
                shared.put(name.intern(), List.copyOf(values)); // Thousands of sockets keep the same names.
            }
        });
        return new RequestHead("GET", "", "", shared, upgrade.address(), upgrade.certificates());
    }

    static byte[] sha1(String text) {
        try {
            return MessageDigest.getInstance("SHA-1").digest(text.getBytes(StandardCharsets.ISO_8859_1));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-1", e);
        }
    }
}
