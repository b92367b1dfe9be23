package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The definition of a consumer, as registered with the node's builder.
 *
 * @param name the name under which the consumer's offsets are stored
 * @param entityClass the entity class whose events the consumer reads
 * @param sendsMessages whether the target is other entities
 * @param handlesErasures whether the target also receives {@link ErasureItems}
 * @param targetFactory creates the target, given the host and the consumer's thread pool
 */
public record ConsumerDefinition<V>(
        String name,
        Class<?> entityClass,
        boolean sendsMessages,
        boolean handlesErasures,
        BiFunction<ConsumerHost, Executor, ConsumerTarget<V>> targetFactory) {
    private static final String NAME_PATTERN = "[A-Za-z0-9_.-]{1,100}";

    public ConsumerDefinition {
        if (!name.matches(NAME_PATTERN)) {
            throw new IllegalArgumentException(
                    "the name of a consumer must have 1 to 100 letters, digits, '_', '.' or '-', was [" + name + "]");
        }
    }

    /** Defines a consumer that sends messages to entities. */
    public static <V> ConsumerDefinition<V> forEntities(
            String name, Class<?> entityClass, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
        return new ConsumerDefinition<>(
                name,
                entityClass,
                true,
                false,
                (host, executor) ->
                        new SequentialTarget<>(executor, new EntityForwardingHandler<>(host, executor, function)));
    }

    /** Defines a consumer that sends messages to entities, for events and for erasures. */
    public static <V> ConsumerDefinition<V> forEntities(
            String name,
            Class<?> entityClass,
            BiConsumer<? super EntityEvent<V>, ? super Sender> onEvent,
            BiConsumer<? super EntityErasure, ? super Sender> onErasure) {
        Objects.requireNonNull(onErasure, "onErasure");
        return ConsumerDefinition.<V>forEntities(name, entityClass, ErasureItems.<V>dispatch(onEvent, onErasure))
                .withErasures();
    }

    /** Defines a consumer that writes to an SQL database. */
    public static <V> ConsumerDefinition<V> forSql(String name, Class<?> entityClass, Sql<V> sql) {
        return new ConsumerDefinition<>(
                name, entityClass, false, sql.handlesErasures(), (host, executor) -> new SqlTarget<>(executor, sql));
    }

    /** Defines a consumer that calls a function at least once for each event. */
    public static <V> ConsumerDefinition<V> forFunction(
            String name,
            Class<?> entityClass,
            Function<? super EntityEvent<V>, ? extends CompletionStage<?>> function) {
        return new ConsumerDefinition<>(
                name,
                entityClass,
                false,
                false,
                (host, executor) -> new SequentialTarget<>(executor, (batch, event) -> function.apply(event)));
    }

    /** Defines a consumer that calls a function at least once for each event, and another for each erasure. */
    public static <V> ConsumerDefinition<V> forFunction(
            String name,
            Class<?> entityClass,
            Function<? super EntityEvent<V>, ? extends CompletionStage<?>> onEvent,
            Function<? super EntityErasure, ? extends CompletionStage<?>> onErasure) {
        Objects.requireNonNull(onErasure, "onErasure");
        return ConsumerDefinition.<V>forFunction(name, entityClass, ErasureItems.<V>dispatch(onEvent, onErasure))
                .withErasures();
    }

    /** Defines a consumer that calls a function for batches of events, at least once for each event. */
    public static <V> ConsumerDefinition<V> forBatches(String name, Class<?> entityClass, Batches<V> batches) {
        return new ConsumerDefinition<>(
                name,
                entityClass,
                false,
                batches.handlesErasures(),
                (host, executor) -> new BatchTarget<>(host.clusterName(), executor, batches));
    }

    private ConsumerDefinition<V> withErasures() {
        return new ConsumerDefinition<>(name, entityClass, sendsMessages, true, targetFactory);
    }
}
