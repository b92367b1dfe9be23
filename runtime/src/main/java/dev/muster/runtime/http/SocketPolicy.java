package dev.muster.runtime.http;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Locale;

/** For which clients a server offers a WebSocket; the values of {@code muster.web-sockets}. */
public enum SocketPolicy {
    /** Also for calls, which carry no {@linkplain SocketTickets ticket}, so that a proxy's rules for paths miss them. */
    ON,

    /** For all clients, but only for requests that have first come over HTTP. */
    STREAMS,

    /** Like {@link #STREAMS}, but not for clients behind a proxy, which may not pass a socket. */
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
            case "streams" -> STREAMS;
            case "direct" -> DIRECT;
            case "off", "false", "no", "0" -> OFF;
            default ->
                throw new IllegalArgumentException(
                        "muster.web-sockets must be on, streams, direct or off, was " + text);
        };
    }

    boolean allows(RequestHead request) {
        return this == ON
                || this == STREAMS
                || (this == DIRECT && PROXY_HEADERS.stream().noneMatch(request.headers()::containsKey));
    }
}
