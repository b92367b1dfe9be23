package dev.muster.runtime.http;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The limits of one {@link HttpServer}.
 *
 * @param maxHeadBytes the limit of the request line, and of the headers
 * @param requestTimeout how long a request may take to arrive, from its first byte
 * @param responseTimeout how long a client may take to read a response
 * @param idleTimeout how long a connection stays open between requests
 * @param acceptsBareLineFeeds whether a line of the head may end without a carriage return, as in shell scripts
 * @param pingInterval how often a WebSocket is pinged, and how long its client has to answer
 */
public record ServerSettings(
        LongSupplier maxConnections,
        int maxHeadBytes,
        int maxBodyBytes,
        Duration requestTimeout,
        Duration responseTimeout,
        Duration idleTimeout,
        boolean acceptsBareLineFeeds,
        SocketPolicy sockets,
        Duration pingInterval) {
    public static final Duration PING_INTERVAL = Duration.ofSeconds(10);
}
