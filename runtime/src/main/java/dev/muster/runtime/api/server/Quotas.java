package dev.muster.runtime.api.server;

import dev.muster.runtime.api.ApiSettings;

/**
 * The limits that the connections of one server share.
 *
 * @param refusedConnections connections beyond the limit, which stay open only until they have received a refusal
 * @param partialBodyBytes memory for bodies that have not arrived completely
 * @param unsentBytes memory for responses and events that wait for their client to read
 */
record Quotas(Quota connections, Quota refusedConnections, Quota watches, Quota partialBodyBytes, Quota unsentBytes) {
    private static final int MAX_REFUSED_CONNECTIONS = 256;
    private static final long MAX_LARGE_BODIES = 32;

    static Quotas of(ApiSettings settings) {
        long maxBytes = MAX_LARGE_BODIES * settings.maxBodyBytes();
        return new Quotas(
                new Quota(settings.server().maxConnections()),
                new Quota(MAX_REFUSED_CONNECTIONS),
                new Quota(settings.server().maxWatches()),
                new Quota(maxBytes),
                new Quota(Math.max(maxBytes, 32 << 20)));
    }
}
