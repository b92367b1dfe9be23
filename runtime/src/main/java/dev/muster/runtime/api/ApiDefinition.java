package dev.muster.runtime.api;

import com.typesafe.config.Config;
import dev.muster.entityapi.client.RequestJson;
import dev.muster.membership.address.HostName;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.bridge.ExposedRequests;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** A node's HTTP API, validated against its protocol and its settings before anything is opened. Immutable. */
public final class ApiDefinition {
    private static final Logger LOG = OneLineLogger.of(ApiDefinition.class);

    private final ApiSettings settings;
    private final AccessPolicy access;
    private final int maxMessageBytes;
    private final boolean requiresKeys;
    private final Api.Info info;
    private final Map<String, Integer> rejectionStatuses;

    /** The operations by {@code TYPE/REQUEST}. */
    private final SortedMap<String, Operation> operations = new TreeMap<>();

    private ApiDefinition(Api api, ApiSettings settings, int maxMessageBytes, ProtocolTable protocol) {
        this.maxMessageBytes = maxMessageBytes;
        this.settings = settings;
        this.access = api.accessPolicy();
        this.info = api.info();
        this.requiresKeys = api.requiresKeys();
        this.rejectionStatuses = api.rejectionStatuses();
        if (settings.port() >= 0
                && !access.isOpen()
                && !HostName.of(settings.host()).isLoopback()) {
            throw new IllegalArgumentException(
                    "muster.api.host is [" + settings.host()
                            + "], so anyone who can reach it could send the exposed requests; set api.authenticate(...) or api.authorize(...), or accept that with api.allowAnyCaller()");
        }
        Map<String, Class<?>> requestsByKey = new HashMap<>();
        for (Api.Exposure exposure : api.exposures()) {
            for (RequestJson json : describe(exposure, protocol)) {
                String key = key(json.typeName(), json.name());
                Class<?> other = requestsByKey.put(key, exposure.request());
                if (other != null && other != exposure.request()) {
                    throw new IllegalArgumentException(
                            "the API has two requests named " + key + "; rename yours with @Wire");
                }
                if (other == null || exposure.isQuery()) {
                    operations.put(key, Operation.of(exposure, json, rejectionStatuses));
                }
            }
        }
        addRuns(api, protocol);
        if (access.hasHooks()
                && access.watchCheck() == null
                && operations.values().stream().anyMatch(Operation::isWatchable)) {
            throw new IllegalArgumentException(
                    "its hooks run only when a watch opens, so a watch of a query or a workflow"
                            + " could outlast its caller's access; call api.checkWatches(call -> ...) with a check that has no side"
                            + " effects, or with call -> true if an open watch may continue");
        }
    }

    /** Adds each workflow's {@code Run}, unless the application exposes a request of its own under that name. */
    private void addRuns(Api api, ProtocolTable protocol) {
        for (Class<?> type : api.workflowsWithResult()) {
            if (!api.workflows().contains(type)) {
                throw new IllegalArgumentException(
                        type.getSimpleName() + " is passed to exposeResult(...), but not to exposeWorkflow(...)");
            }
        }
        for (Class<?> type : api.workflows()) {
            Api.Exposure exposure = new Api.Exposure(type, RequestJson.workflowRunClass(), false);
            for (RequestJson run : describe(exposure, protocol)) {
                RequestJson json = api.workflowsWithResult().contains(type) ? run : run.withoutReply();
                operations.putIfAbsent(
                        key(json.typeName(), json.name()), Operation.of(exposure, json, rejectionStatuses));
            }
        }
    }

    /**
     * Runs the application's declarations and validates the result.
     *
     * @return null if the application has declared no API
     * @throws StartFailure if a declaration or a setting is invalid
     */
    public static @Nullable ApiDefinition create(
            List<Consumer<Api>> declarations, Config config, ProtocolTable protocol) {
        if (declarations.isEmpty()) {
            String port = String.valueOf(config.getValue("muster.api.port").unwrapped());
            if (!port.equals("-1")) {
                LOG.warn(
                        "muster.api.port is [{}], but nothing listens there, because the application declares no HTTP API. Call api(...) on the node's builder.",
                        port);
            }
            return null;
        }
        try {
            Api api = new Api();
            declarations.forEach(declaration -> declaration.accept(api));
            return new ApiDefinition(api, ApiSettings.read(config), ExposedRequests.maxMessageBytes(config), protocol);
        } catch (RuntimeException e) {
            throw new StartFailure("the HTTP API is not valid: " + e.getMessage(), e);
        }
    }

    /**
     * Returns the wire names of the exposed queries by entity type, for a simulation that serves no API. Declarations that
     * fail there, for example for lack of a secret, count up to their failure.
     */
    public static Map<String, Set<String>> findQueries(List<Consumer<Api>> declarations) {
        Api api = new Api();
        for (Consumer<Api> declaration : declarations) {
            try {
                declaration.accept(api);
            } catch (RuntimeException failed) {
                LOG.debug("A declaration of the HTTP API failed in a simulation", failed);
            }
        }
        return api.exposures().stream()
                .filter(Api.Exposure::isQuery)
                .collect(Collectors.groupingBy(
                        query -> ExposedRequests.wireNameOf(query.type()),
                        Collectors.mapping(query -> ExposedRequests.wireNameOf(query.request()), Collectors.toSet())));
    }

    private static List<RequestJson> describe(Api.Exposure exposure, ProtocolTable protocol) {
        return ExposedRequests.describe(protocol, exposure.type(), exposure.request());
    }

    private static String key(String type, String request) {
        return type + "/" + request;
    }

    public ApiSettings settings() {
        return settings;
    }

    /** Returns the statuses that the application has given to the codes of rejections, ordered by code. */
    Map<String, Integer> rejectionStatuses() {
        return rejectionStatuses;
    }

    Api.Info info() {
        return info;
    }

    /** Returns {@code muster.largest-message}. */
    int maxMessageBytes() {
        return maxMessageBytes;
    }

    boolean requiresKey(Operation operation) {
        return requiresKeys && operation.acceptsIdempotencyKey() && operation.effects() == ApiProblem.Effects.POSSIBLE;
    }

    AccessPolicy access() {
        return access;
    }

    /** Returns the operations, ordered by type and name. */
    List<Operation> operations() {
        return List.copyOf(operations.values());
    }

    @Nullable
    Operation find(String type, String request) {
        return operations.get(key(type, request));
    }
}
