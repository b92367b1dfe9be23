package dev.muster.runtime.api;

import com.typesafe.config.Config;

/**
 * The settings under {@code muster.api}.
 *
 * @param port the port of the node's own API server; 0 picks a free one, and -1 turns the server off
 * @param maxRequests how many requests may be in progress at once
 */
public record ApiSettings(String host, int port, int maxBodyBytes, int maxRequests) {
    private static final long MIN_BODY_LIMIT = 1 << 10;
    private static final long MAX_BODY_LIMIT = 16 << 20;

    /**
     * Reads the settings.
     *
     * @throws IllegalArgumentException if one is out of range
     */
    static ApiSettings read(Config config) {
        Config api = config.getConfig("muster.api");
        long maxBodyBytes = api.getBytes("max-body");
        int port = api.getInt("port");
        int maxRequests = api.getInt("max-requests");
        if (port < -1 || port > 65535) {
            throw new IllegalArgumentException("muster.api.port must be between -1 and 65535, was " + port);
        } else if (maxBodyBytes < MIN_BODY_LIMIT || maxBodyBytes > MAX_BODY_LIMIT) {
            throw new IllegalArgumentException(
                    "muster.api.max-body must be between 1 KiB and 16 MiB, was " + maxBodyBytes + " bytes");
        } else if (maxRequests < 1) {
            throw new IllegalArgumentException("muster.api.max-requests must be positive, was " + maxRequests);
        }
        return new ApiSettings(api.getString("host"), port, (int) maxBodyBytes, maxRequests);
    }
}
