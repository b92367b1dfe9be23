package dev.muster.entities.behavior;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.Effect;
import dev.muster.sharding.RequestContext;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles the replies to and rejections of outbox messages that carry a tag. Workflows tag each message with the step
 * that sent it.
 */
public interface TaggedReplyHandler {
    /** The reply or rejection of a process, for the class of requests that wait for its end. */
    record Outcome(Class<?> request, BehaviorOutput reply) {}

    /**
     * Called by the host once, before recovery.
     *
     * @param tracker returns the tracker of the entity's delivery state, or null if it never had any
     */
    void attach(TypeProtocol protocol, Supplier<@Nullable DeliveryTracker> tracker);

    /**
     * Checks that this release recognizes the tag.
     *
     * @throws ReleaseMismatchException if it does not; the reply is delivered again later
     */
    void requireKnownTag(String tag);

    /**
     * Returns the handler for a reply, or null if the reply needs none.
     *
     * @throws ReleaseMismatchException if the reply cannot be accepted now; it is delivered again later
     */
    @Nullable
    Supplier<Effect<?>> handlerForReply(String tag, @Nullable Object reply);

    /** Handles the receiver's rejection. */
    Effect<Void> onRejected(String tag, @Nullable String code, String reason);

    /**
     * Is called before each input, and returns the context in which to handle it.
     *
     * @param request null for a callback such as {@code onActivate}
     */
    RequestContext chooseContext(@Nullable Class<?> request, RequestContext ofInput);

    /** Returns the reminders to add to a write that stores only a reply. */
    List<DeliveryEntry> entriesForStoredReply();

    /** Returns whether a request is a start with the plan that is stored, as this release reads it. */
    boolean isRepeatedStart(Object request);

    /**
     * Called just before the handler of a request with an idempotency key.
     *
     * @return false if the request may have run before an erasure, so that its handler must not run
     */
    boolean admitKeyedRequest(Object request, long firstTriedMillis);

    /** Returns the outcome that an erasure stores for the messages whose replies are deferred, or null before the end. */
    @Nullable
    Outcome findOutcome();

    /** Returns whether a rejection of this request only means that there was nothing to do. */
    default boolean isRejectionHarmless(Class<?> request) {
        return false;
    }
}
