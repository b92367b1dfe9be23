package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.Node;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A consumer as it was given to the node's builder.
 *
 * @param name under which its offsets are stored
 * @param type of the entities whose events it reads
 * @param target creates the target from a started node and the consumer's threads
 */
public record ConsumerDefinition<V>(String name, Class<?> type, BiFunction<Node, Executor, Target<V>> target) {
    private static final String NAME = "[A-Za-z0-9_.-]{1,100}";

    /** Checks the name. */
    public ConsumerDefinition {
        if (!name.matches(NAME)) {
            throw new IllegalArgumentException(
                    "the name of a consumer must have 1 to 100 letters, digits, '_', '.' or '-', was [" + name + "]");
        }
    }

    /** Defines a consumer that sends messages to entities. */
    public static <V> ConsumerDefinition<V> intoEntities(
            String name, Class<?> type, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
        return new ConsumerDefinition<>(
                name, type, (node, threads) -> new InTurn<>(threads, new IntoEntities<>(node, threads, function)));
    }

    /** Defines a consumer that writes to an SQL database. */
    public static <V> ConsumerDefinition<V> intoSql(String name, Class<?> type, Sql<V> sql) {
        return new ConsumerDefinition<>(name, type, (node, threads) -> new IntoSql<>(threads, sql));
    }

    /** Defines a consumer that calls a function at least once for each event. */
    public static <V> ConsumerDefinition<V> calling(
            String name, Class<?> type, Function<? super EntityEvent<V>, ? extends CompletionStage<?>> function) {
        return new ConsumerDefinition<>(
                name, type, (node, threads) -> new InTurn<>(threads, (batch, event) -> function.apply(event)));
    }
}
