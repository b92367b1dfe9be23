package dev.muster.sharding.bridge;

import com.typesafe.config.Config;
import dev.muster.entities.entity.DeclaredQueries;
import dev.muster.entityapi.client.RequestJson;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.MessageLimit;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Workflow;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** Gives the HTTP API the JSON form of the requests in a node's protocol. */
public final class ExposedRequests {
    private static final Set<String> EXPOSABLE_WORKFLOW_REQUESTS = Set.of("Start", "Run", "GetStatus", "AwaitEnd");

    private ExposedRequests() {}

    /** Returns how large an encoded request may be. */
    public static int maxMessageBytes(Config config) {
        return MessageLimit.fromConfig(config).bytes();
    }

    /**
     * Describes a request and each legacy version that is upcast to it.
     *
     * @throws IllegalArgumentException if the table lacks the entity type, or the request has no handler
     */
    public static List<RequestJson> describe(ProtocolTable table, Class<?> entityClass, Class<?> request) {
        TypeProtocol protocol = registeredProtocol(table, entityClass);
        if (request.getEnclosingClass() == Workflow.class
                && !EXPOSABLE_WORKFLOW_REQUESTS.contains(request.getSimpleName())) {
            throw new IllegalArgumentException(request.getSimpleName() + " of " + protocol.name()
                    + " cannot be exposed; the API offers a workflow's start, run, status, end and signals");
        }
        List<RequestJson> versions = RequestJson.ofAllVersions(protocol, entityClass, request);
        if (versions.isEmpty()) {
            throw new IllegalArgumentException(protocol.name() + " has no handler for " + WireNames.displayName(request)
                    + "; list the request records one by one");
        }
        return versions;
    }

    /** Records that a request is exposed as a query, so that it does not revive this node's erased entities. */
    public static void declareQuery(ClassicActorSystemProvider system, RequestJson query) {
        DeclaredQueries.of(system).add(query.typeName(), WireNames.nameOf(query.requestClass()));
    }

    /** Returns the name of an entity class, or that of a request class without its version. */
    public static String wireNameOf(Class<?> type) {
        return WireNames.nameOf(type);
    }

    private static TypeProtocol registeredProtocol(ProtocolTable table, Class<?> entityClass) {
        TypeProtocol protocol;
        try {
            protocol = EntityTypeAccess.protocolOf(table, WireNames.nameOf(entityClass));
        } catch (IllegalArgumentException unknown) {
            throw new IllegalArgumentException(
                    entityClass.getName() + " is not registered with this node; register it with entity(...)", unknown);
        }
        if (protocol.entityClass() != entityClass) {
            throw new IllegalArgumentException(
                    entityClass.getName() + " is not registered with this node; the type named " + protocol.name()
                            + " is " + protocol.entityClass().getName());
        }
        return protocol;
    }
}
