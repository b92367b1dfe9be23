package dev.muster.sharding.bridge;

import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.json.RequestJson;
import java.util.List;

/** Gives the HTTP API the JSON form of the requests in a node's protocol. */
public final class ExposedRequests {
    private ExposedRequests() {}

    /**
     * Describes a request and each legacy version that is upcast to it.
     *
     * @throws IllegalArgumentException if the table lacks the entity type, or the request has no handler
     */
    public static List<RequestJson> describe(ProtocolTable table, Class<?> entityClass, Class<?> request) {
        TypeProtocol protocol = EntityTypeAccess.get().protocolOf(table, WireNames.nameOf(entityClass));
        List<RequestJson> versions = RequestJson.ofAllVersions(protocol, entityClass, request);
        if (versions.isEmpty()) {
            throw new IllegalArgumentException(protocol.name() + " has no handler for " + WireNames.displayName(request)
                    + "; list the request records one by one");
        }
        return versions;
    }
}
