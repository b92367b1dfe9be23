package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.keyed.ParkedRequest;
import dev.muster.entityapi.protocol.Envelope;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A capability that plugs into an entity, such as its outbox or its timers. A feature is created when the first output
 * or piece of work that its {@link Type} accepts appears, so an entity pays only for what it uses. The features of an
 * entity are called in the order of their types, by the thread that runs the entity.
 *
 * <p>To run a handler, a feature sends its entity a {@link FeatureInput}, which starts a {@link Turn}.
 */
public interface EntityFeature {
    /** Stands in for a feature that has not been created. */
    EntityFeature NONE = new EntityFeature() {};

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

    /** What a feature may currently require of its entity. */
    enum Need {
        /** The entity must count as just used. Any thread may ask for this. */
        RECENT_USE,
        /** The entity must not be evicted. Any thread may ask for this. */
        RESIDENCE,
        /** The entity must not be evicted for lack of memory, because it would miss updates. Any thread may ask for this. */
        SUBSCRIPTION,
        /** The entity has to be evicted as soon as it is not in use, even if the node has room for it. */
        EVICTION,
        /** A caller is waiting for a deferred reply. Any thread may ask for this. */
        REPLY,
        /** A hand-off has to wait a little longer. */
        HAND_OFF_DELAY,
        /** A restart would cut a parked request off from its work, so a write that fails has to wait for the store. */
        SAME_INSTANCE,
        /** The entity has to write its delivery state before its next input. */
        WRITE,
        /** The current turn cannot share its commit with others. */
        OWN_COMMIT,
        /** No further turn may join the current commit. */
        END_OF_GROUP
    }

    /** Performs an output of a turn. */
    default void perform(BehaviorOutput output, Turn turn) {}

    /** Takes work that belongs to no turn, such as {@link StoredWork} or a poll. */
    default void receive(Object work) {}

    /** Returns the request from the same source as {@code id} whose reply this feature is holding back, if any. */
    default @Nullable ParkedRequest findParked(KeyedRequestId id) {
        return null;
    }

    /** Is called before {@code onActivate}. */
    default void onActivating() {}

    /** Is called after {@code onPassivate} if the entity is evicted, and its timers have to go on. */
    default void keepTimers() {}

    /** Returns the estimated size of the running timers, which is 0 if there are none. Any thread may call this. */
    default long timerBytes() {
        return 0;
    }

    /** Returns the requests that the running timers hold, or null. */
    default @Nullable List<Object> timerRequests() {
        return null;
    }

    /** Is called after the outputs of {@code onActivate} have been performed. */
    default void onActivated() {}

    /**
     * Is called last while a turn's write or erasure is encoded, if the entity has delivery state.
     */
    default void prepareWrite(Turn turn, DeliveryTracker tracker) {}

    /** Is called when a write has committed, before its replies and side effects are released. */
    default void onCommitted(List<Envelope> journalEntries) {}

    /** Is called after a turn or a commit has succeeded, either of which may have changed the entity. */
    default void onChanged() {}

    /** Is called when an erasure has committed and its reply has been released. */
    default void onErased() {}

    default boolean needs(Need need) {
        return false;
    }

    /** Ends the work that has delayed a hand-off until the stop deadline. Returns whether the entity still has to learn of that. */
    default boolean abandonWork() {
        return false;
    }

    /** Is called for a feature that has outlived the last instance, when the mailbox has closed. */
    default void onMailboxClosed() {}

    /** Is called first when the instance stops, before its open turns are ended. */
    default void onStopping() {}

    /** Is called last when the instance stops. Returns whether the feature goes on to serve the next instance. */
    default boolean close() {
        return false;
    }
}
