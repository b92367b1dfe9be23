package dev.muster.sharding;

import dev.muster.sharding.behavior.DeferredReplyQueue;
import org.jspecify.annotations.Nullable;

/**
 * Requests that an entity answers later, when something has happened. An entity keeps one in a field for each thing that others wait for:
 *
 * <pre>{@code
 * private final Waiting<Long> buyers = new Waiting<>();
 *
 * on(AwaitTotal.class, asked -> state().isSettled() ? reply(state().total()) : replyLater(buyers));
 * on(Settle.class, settle -> persist(new Settled()).thenReply(order -> {
 *     buyers.replyAll(order.total());
 *     return order.total();
 * }));
 * }</pre>
 *
 * <p>Whoever asks waits for as long as the timeout of the ask. If the entity leaves memory, moves or restarts before it has answered, the request
 * is sent to it again. At most {@value DeferredReplyQueue#MAX_WAITING} requests wait in one; when there is another, the one that has waited longest fails with
 * {@link Overloaded}. Only for the entity's own handlers; not thread safe.
 *
 * @param <R> the reply of the requests
 */
public final class Waiting<R> {
    private final DeferredReplyQueue replies = new DeferredReplyQueue();

    /** One in which nobody waits yet. */
    public Waiting() {}

    /** Answers all that wait with {@code value}, null for requests that are only acknowledged. */
    public void replyAll(@Nullable R value) {
        replies.replyAll(value);
    }

    /** Refuses all that wait; their callers get {@link RequestRejected} with this reason. */
    public void rejectAll(String reason) {
        replies.rejectAll(reason);
    }

    /** How many requests wait. */
    public int size() {
        return replies.size();
    }

    DeferredReplyQueue replies() {
        return replies;
    }
}
