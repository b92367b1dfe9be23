package dev.muster.runtime.http;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Proves that a request on a socket has just reached this server over HTTP, with the same target and credentials. It has
 * then passed the rules of any proxy, including one that adds no header and so cannot be detected. A ticket is part of
 * the offer of a socket, and is valid for 30 to 60 seconds. Thread safe.
 */
final class OfferTickets {
    static final String HEADER = "Muster-Ticket";

    private static final String ALGORITHM = "HmacSHA256";
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** The headers in which a browser's request differs from its handshake. Any other may be a proxy's verdict. */
    private static final Pattern UNSIGNED = Pattern.compile(
            "(accept|sec-|muster-).*|baggage|cache-control|connection|content-length|dnt|last-event-id|origin|pragma"
                    + "|priority|referer|save-data|te|traceparent|tracestate|user-agent");

    private final byte[] secret = new byte[32];

    OfferTickets() {
        new SecureRandom().nextBytes(secret);
    }

    String issue(RequestHead request, long nowNanos) {
        Map<String, String> signed = new TreeMap<>();
        request.headers()
                .forEach((name, values) -> signed.put(name.toLowerCase(Locale.ROOT), String.join("\r", values)));
        signed.keySet().removeIf(UNSIGNED.asMatchPredicate());
        StringBuilder text = new StringBuilder(Math.floorDiv(nowNanos, PERIOD_NANOS) + " " + request.method() + " "
                + request.rawPath() + "?" + request.rawQuery());
        signed.forEach(
                (name, values) -> text.append('\n').append(name).append(':').append(values));
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(secret, ALGORITHM));
            return HexFormat.of().formatHex(mac.doFinal(text.toString().getBytes(StandardCharsets.UTF_8)), 0, 16);
        } catch (GeneralSecurityException e) {
            throw new AssertionError("every JDK has " + ALGORITHM, e);
        }
    }

    boolean isValid(RequestHead request, long nowNanos) {
        return wasIssuedAt(request, nowNanos) || wasIssuedAt(request, nowNanos - PERIOD_NANOS);
    }

    private boolean wasIssuedAt(RequestHead request, long nanos) {
        return MessageDigest.isEqual(
                issue(request, nanos).getBytes(StandardCharsets.UTF_8),
                request.header(HEADER).orElse("").getBytes(StandardCharsets.UTF_8));
    }
}
