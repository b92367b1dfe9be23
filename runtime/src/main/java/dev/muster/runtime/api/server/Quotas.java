package dev.muster.runtime.api.server;

import dev.muster.runtime.api.ApiSettings;

/**
 * The limits that the connections of one server share.
 *
 * @param refusedConnections connections beyond the limit, which stay open only until they have received a refusal
 */
record Quotas(Quota connections, Quota refusedConnections, Quota watches) {
    private static final int MAX_REFUSED_CONNECTIONS = 256;

    static Quotas of(ApiSettings settings) {
        return new Quotas(
                new Quota(settings.server().maxConnections()),
                new Quota(MAX_REFUSED_CONNECTIONS),
                new Quota(settings.server().maxWatches()));
    }
}
