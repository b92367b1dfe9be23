package dev.muster.runtime.api;

import com.typesafe.config.Config;
import dev.muster.runtime.http.SocketPolicy;
import java.time.Duration;

/**
 * The settings under {@code muster.api}.
 *
 * @param port the port of the node's own API server; 0 picks a free one, and -1 turns the server off
 * @param maxRequests how many requests may be in progress at once
 */
public record ApiSettings(
        String host, int port, int maxBodyBytes, int maxRequests, Server server, SocketPolicy sockets) {
    private static final long MIN_BODY_LIMIT = 1 << 10;
    private static final long MAX_BODY_LIMIT = 16 << 20;

    /**
     * The settings that apply only to the node's own server.
     *
     * @param transferTimeout how long a client may take to send one request, or to read one response or event
     * @param idleTimeout how long a connection stays open between requests
     */
    public record Server(int maxConnections, int maxWatches, Duration transferTimeout, Duration idleTimeout) {
        private static Server read(Config api) {
            return new Server(
                    readPositive(api, "max-connections"),
                    readPositive(api, "max-watches"),
                    readTimeout(api, "transfer-timeout"),
                    readTimeout(api, "idle-timeout"));
        }
    }

    /**
     * Reads the settings.
     *
     * @throws IllegalArgumentException if one is out of range
     */
    static ApiSettings read(Config config) {
        Config api = config.getConfig("muster.api");
        long maxBodyBytes = api.getBytes("max-body");
        int port = api.getInt("port");
        if (port < -1 || port > 65535) {
            throw new IllegalArgumentException("muster.api.port must be between -1 and 65535, was " + port);
        } else if (maxBodyBytes < MIN_BODY_LIMIT || maxBodyBytes > MAX_BODY_LIMIT) {
            throw new IllegalArgumentException(
                    "muster.api.max-body must be between 1 KiB and 16 MiB, was " + maxBodyBytes + " bytes");
        }
        return new ApiSettings(
                api.getString("host"),
                port,
                (int) maxBodyBytes,
                readPositive(api, "max-requests"),
                Server.read(api),
                SocketPolicy.read(config));
    }

    private static int readPositive(Config api, String key) {
        int value = api.getInt(key);
        if (value < 1) {
            throw new IllegalArgumentException("muster.api." + key + " must be positive, was " + value);
        }
        return value;
    }

    private static Duration readTimeout(Config api, String key) {
        Duration value = api.getDuration(key);
        if (value.compareTo(Duration.ofMillis(100)) < 0 || value.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException(
                    "muster.api." + key + " must be between 100 ms and 1 day, was " + value.toMillis() + " ms");
        }
        return value;
    }
}
