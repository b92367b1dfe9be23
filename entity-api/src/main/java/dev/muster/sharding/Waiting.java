package dev.muster.sharding;

import dev.muster.entityapi.spi.RejectionCodes;
import dev.muster.entityapi.spi.WaitingReplies;
import org.jspecify.annotations.Nullable;

/**
 * A group of requests whose replies an entity has deferred with {@link Entity#replyLater}, for example to implement
 * long polling. Keep one instance in a field for each condition that callers can wait for:
 *
 * <pre>{@code
 * private final Waiting<Long> buyers = new Waiting<>();
 *
 * on(AwaitTotal.class, request -> state().isSettled() ? reply(state().total()) : replyLater(buyers));
 * on(Settle.class, settle -> persist(new Settled())
 *         .thenRun(order -> buyers.replyAll(order.total()))
 *         .thenDone());
 * }</pre>
 *
 * <p>The caller's ask timeout still applies. If the entity is passivated, moves or restarts before it replies, Muster
 * sends it the request again, unless the request's handler has started a pipe. Its outcome is then unknown: a request with
 * an idempotency key fails with {@link RequestForgotten}, an outbox message is rejected with the code {@code reply-lost},
 * and a plain ask fails with {@link EntityFailed}. So does a plain ask whose handler has sent a request.
 *
 * <p>One instance holds at most {@value WaitingReplies#MAX_WAITING} requests; when another
 * arrives, the oldest fails with {@link Overloaded}.
 *
 * <p>A request with an idempotency key, or an outbox message, waits only once however often it is resent, and its reply
 * is stored before it is sent. An entity holds at most {@value WaitingReplies#MAX_KEYED} of these in addition.
 *
 * <p>This class is not thread safe. Use it only from the entity's own handlers.
 *
 * @param <R> the reply type of the requests
 */
public final class Waiting<R> {
    private final WaitingReplies replies = Wiring.entities().newWaitingReplies();

    /** Creates an empty group. */
    public Waiting() {}

    /**
     * Replies to all waiting requests and removes them. If the current handler writes, the replies are sent after the
     * commit.
     *
     * @param value the reply, or null if the reply type is {@code Void}
     */
    public void replyAll(@Nullable R value) {
        replies.replyAll(value);
    }

    /**
     * Rejects all waiting requests and removes them. If the current handler writes, the rejections are sent after the
     * commit.
     *
     * @param reason the message of the {@link RequestRejected} that each caller gets
     */
    public void rejectAll(String reason) {
        replies.rejectAll(null, reason);
    }

    /**
     * Rejects all waiting requests as {@link #rejectAll(String)} does, with a code.
     *
     * @param code the value of {@link RequestRejected#code()}; see {@link Entity#rejectWithCode(String, String)}
     * @throws IllegalArgumentException if the code is not valid
     */
    public void rejectAllWithCode(String code, String reason) {
        replies.rejectAll(RejectionCodes.requireValid(code), reason);
    }

    /** Returns the number of waiting requests. */
    public int size() {
        return replies.size();
    }

    WaitingReplies replies() {
        return replies;
    }
}
