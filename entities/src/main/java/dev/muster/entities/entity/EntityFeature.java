package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A capability that plugs into an entity, such as its outbox or its timers. A feature is created when the first output
 * or piece of work that its {@link Type} accepts appears, so an entity pays only for what it uses. The features of an
 * entity are called in the order of their types, by the thread that runs the entity.
 *
 * <p>To run a handler, a feature sends its entity a {@link FeatureInput}, which starts a {@link Turn}.
 */
public interface EntityFeature extends MailboxFeature {
    /**
     * One kind of feature on one shard.
     *
     * @param accepts selects the arguments of {@link #perform} and {@link #receive} that are meant for this feature,
     *     and its class if {@link EntityInstance#getOrCreateFeature} may create it
     * @param forget drops what the shard keeps for an entity that has no delivery state anymore
     */
    record Type(Predicate<Object> accepts, Function<EntityInstance, EntityFeature> factory, Consumer<String> forget) {
        public Type(Predicate<Object> accepts, Function<EntityInstance, EntityFeature> factory) {
            this(accepts, factory, entityId -> {});
        }
    }

    /** Performs an output of a turn. */
    default void perform(BehaviorOutput output, Turn turn) {}

    /** Takes work that belongs to no turn, such as {@link StoredWork} or a poll. */
    default void receive(Object work) {}

    /**
     * Is called last while a turn's write or erasure is encoded, if the entity has delivery state.
     */
    default void prepareWrite(Turn turn, DeliveryTracker tracker) {}
}
