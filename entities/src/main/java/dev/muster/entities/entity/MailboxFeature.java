package dev.muster.entities.entity;

import dev.muster.entities.keyed.KeyedRequestId;
import dev.muster.entities.keyed.ParkedRequest;
import dev.muster.entityapi.protocol.Envelope;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a feature that involves no turn: what it requires of its entity, and the notifications of the entity's
 * lifecycle. The mailbox keeps features in this form, because they can outlive an instance.
 */
public interface MailboxFeature {
    /** Stands in for a feature that has not been created. */
    MailboxFeature NONE = new MailboxFeature() {};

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

    /** Is called when a write has committed, before its replies and side effects are released. */
    default void onCommitted(List<Envelope> journalEntries) {}

    /** Is called after a turn or a commit has succeeded, either of which may have changed the entity. */
    default void onChanged() {}

    /** Is called when the effects of a handler have been discarded, and the instance continues without them. */
    default void onDiscarded() {}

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
