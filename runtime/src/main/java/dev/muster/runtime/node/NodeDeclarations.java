package dev.muster.runtime.node;

import dev.muster.runtime.Node;
import dev.muster.runtime.TlsSettings;
import dev.muster.runtime.api.Api;
import dev.muster.runtime.consumer.ConsumerDefinition;
import dev.muster.runtime.view.ViewDeclarations;
import dev.muster.runtime.web.Routes;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.foundation.subscription.TopicEntity;
import java.util.ArrayList;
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
 * @param hasCoordination whether the node serves locks, leaders and cells
 * @param routes adds the application's HTTP routes
 * @param apis declare the HTTP API, in order; empty if the node has none
 * @param views the views, and where their rows are kept
 */
public record NodeDeclarations(
        Map<String, Object> settings,
        @Nullable TlsSettings tls,
        @Nullable DataSource dataSource,
        List<EntityType<?>> entityTypes,
        List<EntityType<?>> callOnlyTypes,
        List<ConsumerDefinition<?>> consumers,
        boolean hasCoordination,
        BiConsumer<Node, Routes> routes,
        List<Consumer<Api>> apis,
        ViewDeclarations views) {

    public NodeDeclarations {
        // Map.copyOf would lose the order and reject null values.
        settings = Collections.unmodifiableMap(new LinkedHashMap<>(settings));
        entityTypes = List.copyOf(entityTypes);
        callOnlyTypes = List.copyOf(callOnlyTypes);
        for (EntityType<?> callOnly : callOnlyTypes) {
            if (entityTypes.stream().anyMatch(hosted -> hosted.type() == callOnly.type())) {
                throw new IllegalArgumentException(
                        callOnly.type().getSimpleName()
                                + " is registered with both entity(...) and calls(...); keep entity(...) to host and call it, or calls(...) only to call it");
            }
        }
        consumers = List.copyOf(consumers);
        apis = List.copyOf(apis);
    }

    public static NodeDeclarations empty() {
        return new NodeDeclarations(
                Map.of(),
                null,
                null,
                List.of(),
                List.of(),
                List.of(),
                false,
                (node, routes) -> {},
                List.of(),
                ViewDeclarations.NONE);
    }

    /** Adds settings, replacing earlier values of the same keys. */
    public NodeDeclarations withSettings(Map<String, ?> added) {
        Map<String, Object> merged = new LinkedHashMap<>(settings);
        merged.putAll(added);
        return new NodeDeclarations(
                merged, tls, dataSource, entityTypes, callOnlyTypes, consumers, hasCoordination, routes, apis, views);
    }

    public NodeDeclarations withTls(TlsSettings newTls) {
        return new NodeDeclarations(
                settings,
                newTls,
                dataSource,
                entityTypes,
                callOnlyTypes,
                consumers,
                hasCoordination,
                routes,
                apis,
                views);
    }

    public NodeDeclarations withDataSource(@Nullable DataSource newDataSource) {
        return new NodeDeclarations(
                settings,
                tls,
                newDataSource,
                entityTypes,
                callOnlyTypes,
                consumers,
                hasCoordination,
                routes,
                apis,
                views);
    }

    public NodeDeclarations withEntityType(EntityType<?> type) {
        return new NodeDeclarations(
                settings,
                tls,
                dataSource,
                append(entityTypes, type),
                callOnlyTypes,
                consumers,
                hasCoordination,
                routes,
                apis,
                views);
    }

    public NodeDeclarations withCallOnlyType(EntityType<?> type) {
        return new NodeDeclarations(
                settings,
                tls,
                dataSource,
                entityTypes,
                append(callOnlyTypes, type),
                consumers,
                hasCoordination,
                routes,
                apis,
                views);
    }

    /**
     * Adds a consumer.
     *
     * @throws IllegalArgumentException if another consumer has the same name
     */
    public NodeDeclarations withConsumer(ConsumerDefinition<?> consumer) {
        if (consumers.stream().anyMatch(other -> other.name().equals(consumer.name()))) {
            throw new IllegalArgumentException("there are two consumers with the name [" + consumer.name() + "]");
        }
        return new NodeDeclarations(
                settings,
                tls,
                dataSource,
                entityTypes,
                callOnlyTypes,
                append(consumers, consumer),
                hasCoordination,
                routes,
                apis,
                views);
    }

    public NodeDeclarations withCoordination() {
        return new NodeDeclarations(
                settings, tls, dataSource, entityTypes, callOnlyTypes, consumers, true, routes, apis, views);
    }

    public NodeDeclarations withTopics() {
        return entityTypes.stream().anyMatch(type -> type.type() == TopicEntity.class)
                ? this
                : withEntityType(EntityType.of(TopicEntity.class, TopicEntity::new));
    }

    public NodeDeclarations withRoutes(BiConsumer<Node, Routes> newRoutes) {
        return new NodeDeclarations(
                settings,
                tls,
                dataSource,
                entityTypes,
                callOnlyTypes,
                consumers,
                hasCoordination,
                newRoutes,
                apis,
                views);
    }

    public NodeDeclarations withApi(Consumer<Api> api) {
        return new NodeDeclarations(
                settings,
                tls,
                dataSource,
                entityTypes,
                callOnlyTypes,
                consumers,
                hasCoordination,
                routes,
                append(apis, api),
                views);
    }

    public NodeDeclarations withViews(ViewDeclarations newViews) {
        return new NodeDeclarations(
                settings,
                tls,
                dataSource,
                entityTypes,
                callOnlyTypes,
                consumers,
                hasCoordination,
                routes,
                apis,
                newViews);
    }

    private static <T> List<T> append(List<T> list, T element) {
        List<T> result = new ArrayList<>(list);
        result.add(element);
        return result;
    }
}
