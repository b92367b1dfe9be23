package dev.muster.sharding;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Keeps related entities on one node, where a request between them needs no network. An entity's placement key is the
 * part of its id before the first {@link #separator}, or else its whole id. Entities with equal keys have the same
 * shard. If their types are in one {@link #group}, they also have the same node once shards have stopped moving.
 *
 * <pre>{@code
 * @PlacementKey(group = "site")
 * final class Gateway extends Entity<Gateway> {}   // "berlin"
 *
 * @PlacementKey(group = "site", separator = ":")
 * final class Device extends Entity<Device> {}     // "berlin:7"
 * }</pre>
 *
 * <p>This is only an optimization. Related entities still run, fail and store their state independently.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface PlacementKey {
    /**
     * Returns the name of the types whose shards move together: up to 64 letters, digits, dots, dashes or underscores.
     * The default is no group. Any release may change it.
     */
    String group() default "";

    /**
     * Returns the character that ends the key, which is one of <code>/ : . - _ &#64; # | ~ +</code>. By default, the key
     * is the whole id. To change it, stop all nodes, and convert a stored type with {@code muster ctl reshard}.
     */
    String separator() default "";
}
