package dev.muster.sharding;

import dev.muster.entityapi.codec.WireNames;
import java.util.function.Supplier;

/**
 * The registration of an entity class with a node: the class, a factory for its instances, and its settings.
 *
 * @param type the entity class; its wire name is its simple name, unless {@link Wire} specifies another
 * @param factory creates a new instance of exactly that class. It is called on any thread, for each activation, and
 *     also when the node starts, to inspect the entity's protocol
 * @param settings the timeouts, limits, passivation and snapshot settings of the type
 */
public record EntityType<E extends Entity<E>>(Class<E> type, Supplier<E> factory, EntitySettings settings) {
    /** Returns an entity type with the {@linkplain EntitySettings#defaults() default settings}. */
    public static <E extends Entity<E>> EntityType<E> of(Class<E> type, Supplier<E> factory) {
        return new EntityType<>(type, factory, EntitySettings.defaults());
    }

    /** Returns the type's stable wire name, which is part of each persistence id and each message. See {@link Wire}. */
    public String name() {
        return WireNames.nameOf(type);
    }

    /** Creates an instance of the entity and returns its behavior, which has no id yet. */
    E newEntity() {
        E entity = factory.get();
        if (entity.getClass() != type) {
            throw new IllegalArgumentException("the factory of " + type.getSimpleName()
                    + " must return an instance of exactly that class, returned "
                    + entity.getClass().getName());
        }
        return entity;
    }
}
