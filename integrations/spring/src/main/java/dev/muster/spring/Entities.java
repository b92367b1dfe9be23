package dev.muster.spring;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;

/**
 * The entities of one type, to be injected as {@code Entities<Cart>}. The application does not start if its node does not serve the type. Thread safe.
 *
 * @param <E> the entity class
 */
@FunctionalInterface
public interface Entities<E extends Entity<E>> {
    /**
     * A reference to one entity, wherever it lives.
     *
     * @throws IllegalArgumentException if the id is not usable
     */
    EntityRef<E> get(String id);
}
