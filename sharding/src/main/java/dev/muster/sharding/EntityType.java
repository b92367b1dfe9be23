package dev.muster.sharding;

import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.codec.WireNames;
import java.util.function.Supplier;

/**
 * One kind of entity: its class, how an instance is made, and how instances live.
 *
 * @param type the entity class; its name on the wire is the simple name, or that of {@link Wire}
 * @param factory makes an instance; called on any thread, for each activation, and once when the cluster node starts
 * @param settings how instances live
 */
public record EntityType<E extends Entity<E>>(Class<E> type, Supplier<E> factory, EntitySettings settings) {

    /** An entity type with default settings. */
    public static <E extends Entity<E>> EntityType<E> of(Class<E> type, Supplier<E> factory) {
        return new EntityType<>(type, factory, EntitySettings.defaults());
    }

    /** The stable name: part of each persistence id and of each message. */
    public String name() {
        return WireNames.nameOf(type);
    }

    /** A new instance's behavior, without an id yet. */
    EntityBehavior newBehavior() {
        E entity = factory.get();
        if (entity.getClass() != type) {
            throw new IllegalArgumentException("the factory of " + type.getSimpleName()
                    + " must return an instance of exactly that class, returned "
                    + entity.getClass().getName());
        }
        return entity.behavior();
    }
}
