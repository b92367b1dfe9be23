package dev.muster.sharding;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;

/**
 * A reference to one entity, through which you send it requests. It works wherever in the cluster the entity runs, and
 * a request activates the entity if it is not in memory.
 *
 * <pre>{@code
 * EntityRef<Account> account = node.entity(Account.class, "ann");
 *
 * account.ask(new Deposit(500));                   // at most once, with a reply
 * account.tell(new Touch());                       // at most once, without a reply
 * account.once("order-17").ask(new Withdraw(200)); // once per key, retried across failovers
 * }</pre>
 *
 * <p>Requests from one sender to one entity arrive in the order in which they were sent, unless they have to be
 * retried. References are cheap to create and to keep, and they are thread safe.
 *
 * @param <E> the entity class
 */
public interface EntityRef<E extends Entity<E>> {
    /** Returns the entity's id. */
    String id();

    /**
     * Returns a reference whose asks, tells, watches and outbox messages carry this context, instead of the {@linkplain
     * RequestContext#current() current one} of the thread that sends them.
     *
     * <p>While a member runs a version of Muster without request contexts, a request that has one waits, like any that
     * {@linkplain #ask(Request) its owner does not support yet}.
     *
     * @throws UnsupportedOperationException for a reference of the HTTP client, because only the server decides the
     *     context of an outside caller
     */
    default EntityRef<E> withContext(RequestContext context) {
        throw new UnsupportedOperationException("this EntityRef does not support withContext(...)");
    }

    /**
     * Sends a request and returns its reply asynchronously. The timeout is the entity type's
     * {@linkplain EntitySettings#askTimeout() ask timeout}, 5 seconds by default.
     *
     * <p>The request runs at most once. If its node fails, the ask fails with {@link AskTimeout} and is not resent,
     * because it may already have run. To get through a failover without an error, use {@link #once(String)}.
     *
     * <p>During a rolling release, the entity's owner may not support the request yet. It then does nothing, and the
     * request is resent at intervals that grow to one second until it gets a reply or times out. Later requests can
     * overtake it.
     *
     * @return a stage that completes with the reply, or fails with {@link RequestRejected}, {@link EntityFailed},
     *     {@link WriteFailed}, {@link Overloaded}, {@link NotOwner}, {@link UnserializableMessage} or
     *     {@link AskTimeout}. It completes on an entity thread or on a thread that is waiting for it, so callbacks
     *     should not block
     */
    <R> CompletionStage<R> ask(Request<E, R> request);

    /**
     * Like {@link #ask(Request)}, with a timeout for this request.
     *
     * @param timeout how long to wait for the reply; positive and at most one hour
     * @throws IllegalArgumentException if the timeout is out of range
     */
    <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout);

    /**
     * Sends a one-way request (fire-and-forget). It takes effect at most once, and the sender learns neither its reply
     * nor its failure.
     *
     * <p>A tell that cannot run now waits in memory, in order, for an owner, a node lease, the store, the end of a
     * rolling release or room for its own work. Its handler may run again if its write was postponed or has provably not been stored, so call
     * other systems in {@code thenRun} or {@code pipeBlocking}. A tell can be lost with a node or with a write whose
     * outcome is unknown. A handler's tell reserves its room at once, and is sent after the commit. If the handler of a
     * tell does not catch {@link Overloaded}, that tell waits until the receiver has room.
     *
     * @throws UnserializableMessage if the request cannot be encoded
     * @throws Overloaded if this node has too many messages queued for the entity, its shard or its node; nothing was
     *     sent
     * @throws NotOwner if this node is stopping, or the sender is an entity whose node has lost its lease; nothing was
     *     sent
     */
    void tell(Request<E, ?> request);

    /**
     * Returns a reference that sends a request with an idempotency key, so that the request runs once however often it
     * is sent. The entity stores its reply in the same write as its changes, and a later request with the same key gets
     * the stored reply without running the handler.
     *
     * <pre>{@code
     * account.once("order-17").ask(new Withdraw(500));
     * }</pre>
     *
     * <p>The key belongs to the contents and the {@link RequestContext} of its first request. A request with other
     * contents or another context does not run, and fails with the reason {@link FailureReason#KEY_REUSED}.
     *
     * <p>An entity keeps the reply for one hour ({@code muster.once.remember}), and then refuses the key with
     * {@link RequestForgotten} until 24 hours have passed. If you might retry later than that, use
     * {@link #once(String, Instant)}, or the request could run again.
     *
     * @param key identifies one request to this entity, such as an order number; 1 to 200 characters
     * @throws IllegalArgumentException if the key is empty, too long or not valid Unicode
     * @throws IllegalStateException if the entity type stores nothing
     */
    default OnceRef<E> once(String key) {
        return once(key, Instant.now());
    }

    /**
     * Like {@link #once(String)}, for a retry that may come after the entity has forgotten the key. In that
     * case the request fails with {@link RequestForgotten} instead of running a second time.
     *
     * @param firstTried the time of the first attempt with this key; store it together with the key
     */
    default OnceRef<E> once(String key, Instant firstTried) {
        throw new UnsupportedOperationException("this EntityRef does not support once(...)");
    }

    /**
     * Returns a publisher that sends a query, and sends it again whenever its reply may have changed. The entity needs
     * no code for this.
     *
     * <pre>{@code
     * Flow.Publisher<Status> status = node.entity(Order.class, "17").watch(new Order.GetStatus());
     * }</pre>
     *
     * <p>A subscriber first gets the current reply, and then each different one. Replies reflect only committed writes
     * and never go back in time, but a subscriber that is slower than the changes skips to the newest. The subscription
     * survives hand-offs, failovers and releases, and keeps the entity in memory. All subscribers on a node share one
     * connection to the entity and get the same objects, which they must not modify. They are called as described at
     * {@link Feed}.
     *
     * <p>The subscription fails with {@link RequestRejected} if the handler rejects the query, replies with null,
     * defers its reply, or would write, send or schedule anything; nothing is done in that case. It fails with
     * {@link EntityFailed} if the handler throws. Muster cannot see a handler change the entity's fields, so watch only
     * requests that do not. Replies are compared with {@code equals}, and the passing of time alone does not cause a
     * new one.
     *
     * @throws UnserializableMessage if the query cannot be encoded
     */
    default <R> LivePublisher<R> watch(Request<E, R> query) {
        throw new UnsupportedOperationException("this EntityRef does not support watch(...)");
    }

    /**
     * Sends a request and blocks until its reply arrives. Use it in tests, in application threads and inside
     * {@link Entity#pipeBlocking}. It also works in a handler, but blocks the entity and logs a warning; use
     * {@link Entity#pipe} there.
     *
     * @return the reply, or null if the reply type is {@code Void}
     * @throws EntityException if the request fails; see {@link #ask(Request)}
     * @throws IllegalStateException if an entity awaits its own reply; nothing is sent in that case
     */
    default <R> R await(Request<E, R> request) {
        return EntityException.joinAndUnwrap(ask(request));
    }
}
