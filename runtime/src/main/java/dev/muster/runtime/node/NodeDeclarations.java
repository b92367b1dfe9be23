package dev.muster.runtime.node;

import dev.muster.runtime.Node;
import dev.muster.runtime.ReadyNode;
import dev.muster.runtime.TlsSettings;
import dev.muster.runtime.api.Api;
import dev.muster.runtime.consumer.ConsumerDefinition;
import dev.muster.runtime.schedule.Schedules;
import dev.muster.runtime.source.SourceDefinition;
import dev.muster.runtime.view.ViewDeclarations;
import dev.muster.runtime.web.Routes;
import dev.muster.sharding.EntityType;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Everything that an application has declared on a {@link Node.Builder}. This is an immutable value that reads no
 * configuration and opens nothing, so the same declarations can be started more than once.
 *
 * @param settings the settings that were set in code, by key; they are validated at start-up
 * @param tls the TLS settings that were set in code, or null
 * @param dataSource the source of PostgreSQL connections that was set in code, or null
 * @param entityTypes the application's entity types, without those that implement consumers and coordination
 * @param callOnlyTypes the entity types that the node calls but never hosts
 * @param consumers the event consumers, whose names are unique
 * @param sources the sources, whose names are unique
 * @param hasCoordination whether the node serves locks, leaders and cells
 * @param routes adds the application's HTTP routes
 * @param apis declare the HTTP API, in order; empty if the node has none
 * @param views the views, and where their rows are kept
 * @param schedules the singletons and the cron schedules
 * @param readyCallbacks run once on each node, when it is first ready
 */
public record NodeDeclarations(
        Map<String, Object> settings,
        @Nullable TlsSettings tls,
        @Nullable DataSource dataSource,
        List<EntityType<?>> entityTypes,
        List<EntityType<?>> callOnlyTypes,
        List<ConsumerDefinition<?>> consumers,
        List<SourceDefinition> sources,
        boolean hasCoordination,
        BiConsumer<Node, Routes> routes,
        List<Consumer<Api>> apis,
        ViewDeclarations views,
        Schedules schedules,
        List<Consumer<ReadyNode>> readyCallbacks) {
    /** The subject of the log message if one of {@link #readyCallbacks} throws. */
    public static final String READY_CALLBACK = "An onReady callback";

    public static final BiConsumer<Node, Routes> NO_ROUTES = (node, routes) -> {};

    public NodeDeclarations {
        // Map.copyOf would lose the order and reject null values.
        settings = Collections.unmodifiableMap(new LinkedHashMap<>(settings));
        entityTypes = List.copyOf(entityTypes);
        callOnlyTypes = List.copyOf(callOnlyTypes);
        consumers = List.copyOf(consumers);
        sources = List.copyOf(sources);
        apis = List.copyOf(apis);
        readyCallbacks = List.copyOf(readyCallbacks);
    }
}
