package dev.muster.spring;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;

/**
 * Gives access to the entities of one type. Inject it with the entity class as the type argument. Thread safe.
 *
 * <pre>{@code
 * CartController(Entities<Cart> carts) {
 *     this.carts = carts;
 * }
 *
 * CompletionStage<Cart.Total> add(String id, String item) {
 *     return carts.get(id).ask(new Cart.Add(item));
 * }
 * }</pre>
 *
 * <p>As a parameter of a controller's method, it returns references that carry the {@linkplain RequestContextResolver
 * context of the signed-in user}.
 *
 * <p>The application fails to start if its node does not host the type. Entities may inject this interface too, but
 * must not call it from their constructors.
 *
 * @param <E> the entity class
 */
@FunctionalInterface
public interface Entities<E extends Entity<E>> {
    /**
     * Returns a reference to the entity with this id, on whichever node it is hosted. Obtaining the reference does not
     * activate the entity.
     *
     * @throws IllegalArgumentException if the id is invalid, for example empty or too long
     */
    EntityRef<E> get(String id);
}
