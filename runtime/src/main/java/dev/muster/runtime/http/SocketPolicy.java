package dev.muster.runtime.http;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Locale;

/** For which clients a server offers a WebSocket; the values of {@code muster.web-sockets}. */
public enum SocketPolicy {
    ON,

    /**
     * Not for clients behind a proxy, whose rules for paths would not apply to the requests inside a socket. Not every
     * proxy reveals itself, so each request also needs a {@linkplain OfferTickets ticket}.
     */
    DIRECT,

    OFF;

    /** The headers with which a reverse proxy reveals itself. */
    public static final List<String> PROXY_HEADERS =
            List.of("Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP", "Via");

    /** Reads the setting, and throws {@link IllegalArgumentException} if it is not valid. */
    public static SocketPolicy read(Config config) {
        String text = config.getString("muster.web-sockets");
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "on", "true", "yes", "1" -> ON;
            case "direct" -> DIRECT;
            case "off", "false", "no", "0" -> OFF;
            default -> throw new IllegalArgumentException("muster.web-sockets must be on, direct or off, was " + text);
        };
    }

    boolean allows(RequestHead request) {
        return this == ON || (this == DIRECT && PROXY_HEADERS.stream().noneMatch(request.headers()::containsKey));
    }
}
