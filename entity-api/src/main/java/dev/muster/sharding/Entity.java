package dev.muster.sharding;

import dev.muster.entityapi.spi.CallService;
import dev.muster.entityapi.spi.EntityRuntime;
import dev.muster.entityapi.spi.RejectionCodes;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The base class of all entities. An entity is an object that is addressed by its type and id, runs on exactly one node
 * of the cluster, and handles one request at a time, so its code needs no locks.
 *
 * <p>A direct subclass stores nothing: its fields are lost when it is passivated, moves to another node or fails. That
 * suits sessions and caches. For persistent state, extend {@link DurableEntity} or {@link EventSourcedEntity}.
 *
 * <pre>{@code
 * public final class Visits extends Entity<Visits> {
 *     public sealed interface Command<R> extends Request<Visits, R> permits Add {}
 *     public record Add(long by) implements Command<Long> {}
 *
 *     private long count;
 *
 *     public Visits() {
 *         on(Add.class, add -> reply(count += add.by()));
 *     }
 * }
 *
 * long total = node.entity(Visits.class, "home").await(new Visits.Add(1));
 * }</pre>
 *
 * <p>The constructor registers a handler for each request type with {@link #on}. Handlers run on Muster's entity
 * threads and should not block: use {@link #pipe} for asynchronous work and {@link #pipeBlocking} for blocking calls.
 * The messages, timers, pipes and reply of a handler take effect together, after its write (if any) has committed.
 *
 * <p>If a handler throws or returns null, the caller gets {@link EntityFailed}, and Muster replaces the instance with a
 * new one that starts from the stored state. The request is not retried.
 *
 * @param <E> the subclass itself
 */
public abstract class Entity<E extends Entity<E>> {
    private final EntityRuntime<E> runtime;

    /** Creates an entity without handlers. Muster creates instances through the factory of the {@link EntityType}. */
    protected Entity() {
        runtime = Wiring.entities().newRuntime(this, this::onActivate, this::onPassivate);
    }

    /**
     * Registers the handler for one request type. Call this in the constructor, once for each request that the entity
     * accepts.
     *
     * @param type the request's record class
     * @param handler returns the {@link Effect} of the request; it runs on the entity's thread and should not block
     * @throws IllegalStateException if the type already has a handler, or the constructor has returned
     */
    // The runtime calls a handler only with instances of the class that it was registered for.
    @SuppressWarnings("unchecked")
    protected final <R, Q extends Request<E, R>> void on(
            Class<Q> type, Function<? super Q, ? extends Effect<R>> handler) {
        runtime.addRequestHandler(type, (Function<Object, Effect<?>>) (Function<?, ?>) handler);
    }

    /**
     * Like {@link #on}, for a request that only reads. Such a <em>query</em> is still answered while earlier requests are
     * blocked, for example by a full outbox. It then does not see their effects. It does not revive an erased entity.
     *
     * <pre>{@code
     * onQuery(GetBalance.class, get -> reply(state().balance()));
     * }</pre>
     *
     * @param handler fails its request if it returns a write
     * @throws IllegalStateException if the type already has a handler, or the constructor has returned
     */
    // The runtime calls a handler only with instances of the class that it was registered for.
    @SuppressWarnings("unchecked")
    protected final <R, Q extends Request<E, R>> void onQuery(
            Class<Q> type, Function<? super Q, ? extends Effect<R>> handler) {
        runtime.addQueryHandler(type, (Function<Object, Effect<?>>) (Function<?, ?>) handler);
    }

    /**
     * Registers the function that makes one type of call to an external service. Call this in the constructor. A handler
     * stores such a call with {@link Persisted#thenCall}, and {@link #onReply} or {@link #onRejected} gets its outcome.
     *
     * <pre>{@code
     * record Charge(long cents) implements Request<Order, String> {}
     *
     * onCall(Charge.class, (charge, key) -> bank.chargeAsync(key, charge.cents()));
     * on(Pay.class, pay -> persist(new Paying()).thenCall(new Charge(pay.cents())).thenDone());
     * onReply(Charge.class, (charge, receipt) -> persist(new Paid(receipt)).thenDone());
     * }</pre>
     *
     * <p>If the function throws {@link RequestRejected} or its stage fails with that, the call is rejected. Any other failure,
     * a rejection whose outcome is unknown, and a stage that takes longer than a minute count as a failed attempt, which is
     * retried with a backoff. After a {@link RetryAfter}, the retry waits at least for its delay.
     *
     * @param type a request of this entity whose reply type is the service's result. It is stored and changed between
     *     releases like an outbox message. It cannot be sent or scheduled
     * @param service starts an attempt. It receives the call, and an idempotency key that is the same for every attempt at
     *     this call and different for every other call; forward the key so that the service can detect duplicates. The
     *     function runs on the entity's thread and must not block; see {@link #onCallBlocking}. It must not use the state,
     *     which may change between attempts
     * @throws IllegalStateException if the type already has a handler, or the constructor has returned
     */
    // Not final, because an existing subclass may already declare this method.
    protected <R, Q extends Request<E, R>> void onCall(
            Class<Q> type, BiFunction<? super Q, String, ? extends CompletionStage<R>> service) {
        addService(type, null, service);
    }

    /**
     * Like {@link #onCall(Class, BiFunction)}, for a service with a quota. Each attempt waits for a permit of the limit,
     * which it shares with all calls and workflow steps that use the same name. Waiting costs no write.
     */
    protected <R, Q extends Request<E, R>> void onCall(
            Class<Q> type, RateLimit limit, BiFunction<? super Q, String, ? extends CompletionStage<R>> service) {
        addService(type, Objects.requireNonNull(limit, "the limit of onCall must not be null"), service);
    }

    private <Q> void addService(
            Class<Q> type,
            @Nullable RateLimit limit,
            BiFunction<? super Q, String, ? extends CompletionStage<?>> service) {
        Objects.requireNonNull(service, "the function of onCall must not be null");
        runtime.addService(
                type, new CallService.Asynchronous(limit, (call, key) -> service.apply(type.cast(call), key)));
    }

    /**
     * Like {@link #onCall}, for a blocking client such as JDBC or Spring's {@code RestClient}. Each attempt runs on another
     * thread, as described at {@link #pipeBlocking(Callable)}, and is interrupted once it has run for a minute.
     */
    // Not final, because an existing subclass may already declare this method.
    protected <R, Q extends Request<E, R>> void onCallBlocking(Class<Q> type, BlockingCall<? super Q, R> service) {
        addBlockingService(type, null, service);
    }

    /** Like {@link #onCall(Class, RateLimit, BiFunction)}, for a blocking client. */
    protected <R, Q extends Request<E, R>> void onCallBlocking(
            Class<Q> type, RateLimit limit, BlockingCall<? super Q, R> service) {
        addBlockingService(
                type, Objects.requireNonNull(limit, "the limit of onCallBlocking must not be null"), service);
    }

    private <Q, R> void addBlockingService(
            Class<Q> type, @Nullable RateLimit limit, BlockingCall<? super Q, R> service) {
        Objects.requireNonNull(service, "the function of onCallBlocking must not be null");
        runtime.addService(type, new CallService.Blocking(limit, (call, key) -> service.call(type.cast(call), key)));
    }

    /**
     * Registers a handler for the reply to an outbox message that this entity has sent with {@link Persisted#thenSend},
     * or to a call that it has stored with {@link Persisted#thenCall}. Call this in the constructor. Without such a handler, the reply is discarded.
     *
     * <pre>{@code
     * onReply(Stock.Take.class, (take, left) -> persist(new Taken(take.item())).thenDone());
     * }</pre>
     *
     * <p>The handler's write takes effect exactly once. If the handler throws or its write is rejected, the reply is
     * delivered again after a backoff.
     *
     * <p>Of the handlers for a message's record and its supertypes, only the most specific one runs. If there is no
     * such handler among several, the node does not start, or {@code thenSend} throws if the supertypes are not sealed.
     *
     * @param messageType the record class of the message that was sent, or a supertype
     * @param handler receives the message and its reply, which is null if the reply type is {@code Void}
     * @throws IllegalStateException if the type already has a reply handler, or the constructor has returned
     */
    // The reply has the type R that the request declares, and is null only for Void.
    @SuppressWarnings({"unchecked", "NullAway"})
    protected final <R, Q extends Request<?, R>> void onReply(
            Class<Q> messageType, BiFunction<? super Q, ? super R, Effect<Void>> handler) {
        runtime.addReplyHandler(messageType, (message, reply) -> handler.apply((Q) message, (R) reply));
    }

    /**
     * Registers a handler that runs when the receiver rejects an outbox message that this entity has sent with
     * {@link Persisted#thenSend}, or a service rejects a {@linkplain #onCall call}.
     * Call this in the constructor. Without such a handler, the rejection is only logged.
     * The guarantees of {@link #onReply} and its rule for supertypes apply. If the receiver can
     * {@linkplain Waiting lose a deferred reply}, use {@link #onRejectedWithCode} and check the outcome.
     *
     * <pre>{@code
     * onRejected(Shop.Credit.class, (credit, reason) -> persist(new Returned(credit.cents())).thenDone());
     * }</pre>
     *
     * @param messageType the record class of the message that was sent, or a supertype
     * @param handler receives the message and the reason for the rejection
     * @throws IllegalStateException if the type already has a rejection handler, or the constructor has returned
     */
    protected final <Q extends Request<?, ?>> void onRejected(
            Class<Q> messageType, BiFunction<? super Q, String, Effect<Void>> handler) {
        onRejectedWithCode(
                messageType, (message, rejection) -> handler.apply(message, String.valueOf(rejection.getMessage())));
    }

    /**
     * Like {@link #onRejected}, for a handler that needs the {@linkplain RequestRejected#code() code} of the rejection.
     * A type of message can have only one of the two.
     *
     * @param messageType the record class of the message that was sent, or a supertype
     * @param handler receives the message and the rejection
     * @throws IllegalStateException if the type already has a rejection handler, or the constructor has returned
     */
    // The runtime calls the handler only with messages of the class that it was registered for.
    @SuppressWarnings("unchecked")
    protected final <Q extends Request<?, ?>> void onRejectedWithCode(
            Class<Q> messageType, BiFunction<? super Q, RequestRejected, Effect<Void>> handler) {
        runtime.addRejectionHandler(messageType, (message, rejection) -> handler.apply((Q) message, rejection));
    }

    /**
     * Registers a conversion from an older version of a request to one that has a handler. Call this in the constructor
     * of the entity that receives the request.
     *
     * <p>The conversion applies to outbox messages and reminders, which may be read many releases after they were
     * stored, and to requests from nodes of the previous release during a rolling release. The sender's
     * {@link #onReply} and {@link #onRejected} handlers get the converted request.
     *
     * <pre>{@code
     * @Wire(version = 2) public record Credit(long cents, String currency) implements Request<Shop, Void> {}
     * @Wire("Credit") record FirstCredit(long euros) {}
     *
     * upcastRequest(FirstCredit.class, Credit.class, old -> new Credit(old.euros() * 100, "EUR"));
     * }</pre>
     *
     * <p>Both versions have the reply type of {@code currentType}. You can remove the upcast once no request of the
     * older version is pending. Until then, a node whose release lacks it fails to start.
     *
     * @param oldType a record with the wire name, version and components that the request used to have
     * @param currentType a request for which this entity has a handler
     * @param upcast must have no side effects, because it runs on any thread and possibly more than once. If it throws
     *     or returns null, an ask fails with {@link UnserializableMessage}, and a stored request stays pending
     * @throws IllegalStateException if {@code oldType} already has an upcast, or the constructor has returned
     */
    protected final <O, Q extends Request<E, ?>> void upcastRequest(
            Class<O> oldType, Class<Q> currentType, Function<? super O, ? extends Q> upcast) {
        runtime.addRequestUpcast(oldType, currentType, request -> upcast.apply(oldType.cast(request)));
    }

    /**
     * Registers a conversion that stores outbox messages and reminders in an older version, for as long as a release
     * that cannot read the current version is running or may be rolled back to. Call this in the constructor of the
     * entity that receives the request, together with the matching {@link #upcastRequest}.
     *
     * <pre>{@code
     * downcastRequest(Credit.class, FirstCredit.class, credit -> new FirstCredit(credit.cents() / 100));
     * }</pre>
     *
     * <p>The downcast applies only to a request that the upcast gives back unchanged. For any other, and without a
     * downcast, the handler that would store the message or reminder waits until the rollout is over. Requests sent
     * with {@code ask} and {@code tell} are not converted.
     *
     * @param currentType the current version of the request
     * @param oldType the version that the previous release reads
     * @param downcast must have no side effects and must not return null; it runs in the sender's handler
     * @throws IllegalStateException if {@code currentType} already has a downcast, or the constructor has returned
     */
    protected final <Q extends Request<E, ?>, O> void downcastRequest(
            Class<Q> currentType, Class<O> oldType, Function<? super Q, ? extends O> downcast) {
        runtime.addRequestDowncast(currentType, oldType, request -> downcast.apply(currentType.cast(request)));
    }

    /**
     * Registers a check that runs before the handler of every ask, tell, watched query and incoming outbox message, and
     * as a {@link FeedRequest} for each feed of the entity's events. It
     * refuses the request by throwing {@link RequestRejected}. Call this in the constructor.
     *
     * <pre>{@code
     * checkRequests((request, context) -> {
     *     if (!context.get("tenant").equals(Optional.of(state().tenant()))) {
     *         throw RequestRejected.withCode("forbidden", "This account belongs to another tenant.");
     *     }
     * });
     * }</pre>
     *
     * <p>Timers, reminders, pipes and the replies to outbox messages are not checked. A retry with an idempotency key is
     * checked before it gets the stored reply, and fails with {@link RequestForgotten} if it is refused. The
     * repairs of {@code muster ctl} are not checked either. A refused outbox message stays in its sender's outbox and is
     * retried, unless that sender handles the rejection.
     *
     * @param check runs on the entity's thread and may read its state, but must not change or send anything. If it
     *     throws anything else, the request fails with {@link EntityFailed}, and the entity keeps running
     * @throws IllegalStateException if a check is already registered, or the constructor has returned
     */
    @SuppressWarnings("unchecked") // The runtime passes only requests of this entity.
    protected void checkRequests(BiConsumer<? super Request<E, ?>, RequestContext> check) {
        Objects.requireNonNull(check, "the check must not be null");
        runtime.setRequestCheck((request, context) -> {
            if (isSubjectToCheck(request)) {
                check.accept((Request<E, ?>) request, context);
            }
        });
    }

    boolean isSubjectToCheck(Object request) {
        return true;
    }

    /** Returns an effect that replies with {@code value} and leaves the stored state unchanged. */
    protected final <R> Effect<R> reply(R value) {
        return new Effect.Reply<>(value);
    }

    /**
     * Returns an effect that rejects the request and leaves the stored state unchanged.
     *
     * @param reason the message of the {@link RequestRejected} that the caller gets
     */
    protected final <R> Effect<R> reject(String reason) {
        return new Effect.Reject<>(reason);
    }

    /**
     * Returns an effect that rejects the request with a code and leaves the stored state unchanged. Programs decide by
     * the code, so the reason can be reworded, and the HTTP API can map the code to a status.
     *
     * <pre>{@code
     * on(Get.class, get -> state().exists() ? reply(state()) : rejectWithCode("not-found", "There is no such order."));
     * }</pre>
     *
     * @param code the value of {@link RequestRejected#code()}: 1 to 64 ASCII letters, digits, dots, hyphens or
     *     underscores
     * @param reason the message of the {@link RequestRejected} that the caller gets
     * @throws IllegalArgumentException if the code has another form
     */
    protected final <R> Effect<R> rejectWithCode(String code, String reason) {
        return new Effect.Reject<>(reason, RejectionCodes.requireValid(code));
    }

    /**
     * Returns an effect that acknowledges a request whose reply type is {@code Void} and leaves the stored state
     * unchanged.
     */
    protected final Effect<Void> done() {
        return new Effect.Done();
    }

    /**
     * Returns an effect that defers the reply. The request is parked in {@code waiting} until another handler calls
     * {@link Waiting#replyAll} or {@link Waiting#rejectAll}. The caller's timeout still applies.
     *
     * <p>Tells, timer requests and pipe results have no caller that waits for a reply, so they are not parked and are
     * simply complete.
     */
    protected final <R> Effect<R> replyLater(Waiting<R> waiting) {
        runtime.deferReplyTo(waiting.replies());
        return new Effect.Later<>();
    }

    /**
     * Returns an effect that replies with the result of an asynchronous operation. The entity handles other requests in
     * the meantime.
     *
     * <pre>{@code
     * on(GetPrice.class, get -> replyWhenComplete(entity(Product.class, state().sku()).ask(new Product.Price())));
     * }</pre>
     *
     * <p>If the stage fails with a {@link RequestRejected} whose outcome is known, the request is rejected with the same
     * code and reason. Any other failure is logged, and does not restart the entity. The outcome is then unknown, as it is
     * if the entity stops first: a plain ask fails with {@link EntityFailed}, and a request with an idempotency key fails
     * with {@link RequestForgotten} instead of starting the work again.
     *
     * <p>A rejection tells the caller that nothing has changed, so use a workflow for an operation that makes several changes.
     *
     * <p>This is a {@linkplain Waiting deferred reply} that a {@linkplain #pipe pipe} completes, so the limits of both
     * apply. Give the stage a timeout. Work that must be retried, such as that of an outbox message, needs a stored call.
     *
     * @param stage the operation, such as an HTTP call or an ask to another entity. Its callbacks run on other threads, so
     *     they must not use the entity's state or fields
     */
    // Not final, because an existing subclass may already declare this method.
    protected <R> Effect<R> replyWhenComplete(CompletionStage<? extends R> stage) {
        runtime.deferReplyUntil(Objects.requireNonNull(stage, "the stage of replyWhenComplete must not be null"));
        return new Effect.Later<>();
    }

    /**
     * Returns this entity's id.
     *
     * @throws IllegalStateException if called in the constructor, before the id has been assigned
     */
    protected final String id() {
        return runtime.id();
    }

    /**
     * Returns a reference to this entity, for example to send itself a request.
     *
     * @throws IllegalStateException if called in the constructor
     */
    @SuppressWarnings("unchecked") // E is the subclass itself.
    protected final EntityRef<E> self() {
        return entity((Class<E>) getClass(), id());
    }

    /**
     * Returns a reference to an entity of any registered type.
     *
     * <p>Requests that a handler sends through the reference are held back until its write has committed, and are then
     * sent in order. If the handler throws or its write is rejected, they are never sent. A handler must not block on a
     * reply. Use {@link #pipe} to receive the reply as another request:
     *
     * <pre>{@code
     * on(Order.class, order -> {
     *     pipe(entity(Stock.class, order.item()).ask(new Stock.Take(1)), Taken::new, failure -> new NotTaken());
     *     return done();
     * });
     * }</pre>
     *
     * @param id from 1 byte to 1 KiB of UTF-8
     * @throws IllegalArgumentException if the type is not registered with the node, or the id is empty, too long or not
     *     valid Unicode
     * @throws IllegalStateException if called in the constructor
     */
    protected final <T extends Entity<T>> EntityRef<T> entity(Class<T> type, String id) {
        return runtime.reference(type, id);
    }

    /**
     * Returns a topic. What a handler publishes to it is sent after the handler's write has committed.
     *
     * @param name from 1 byte to 1 KiB of UTF-8
     * @throws IllegalArgumentException if the name is invalid, or values of the type cannot be serialized
     * @throws IllegalStateException if topics are not enabled on this node, or if called in the constructor
     */
    // Not final, because an existing subclass may already declare this method.
    protected <T> Topic<T> topic(String name, Class<T> type) {
        return runtime.topic(name, type);
    }

    /**
     * Returns the current time of this node's clock, or the virtual time in an {@link EntityKit}. Use it instead of
     * {@link Instant#now()} so that tests can control time.
     *
     * <p>The clocks of nodes differ slightly, so a time that was stored on another node may be later than this one. Do
     * not call this in {@link EventSourcedEntity#apply}; put the time into the event instead:
     *
     * <pre>{@code
     * on(Reserve.class, reserve -> persist(new Reserved(reserve.item(), now().plus(TEN_MINUTES))).thenDone());
     *
     * protected void onActivate() {
     *     timers().after("expiry", Duration.between(now(), state().until()), new Expire());
     * }
     * }</pre>
     *
     * @throws IllegalStateException if called in the constructor
     */
    protected Instant now() { // Not final, because an existing subclass may already declare this method.
        return runtime.now();
    }

    /**
     * Returns this entity's in-memory timers. For a timer that survives passivation and crashes, use
     * {@link Persisted#remind}.
     */
    protected final Timers<E> timers() {
        return runtime.timers();
    }

    /**
     * Converts the result of an asynchronous operation into a request to this entity, which is queued like any other.
     * The entity handles other requests in the meantime.
     *
     * <p>If the stage fails or the function throws, the failure is logged and the entity restarts, as if a handler had
     * thrown. To handle the failure yourself, use {@link #pipe(CompletionStage, Function, Function)}.
     *
     * <p>An entity with a pending pipe is neither passivated as idle nor evicted, and one with 1000 pending pipes
     * rejects asks with {@link Overloaded} and lets tells wait, so give every stage a timeout. The result follows the entity
     * through a move, a restart or an outage of the store, and the function then runs on the instance that has stopped.
     * If a move or a stop cannot wait any longer, the pipe fails with an {@link EntityException} whose outcome is
     * {@link RequestOutcome#UNKNOWN}. The result is lost if the node fails. If the work must complete, store it
     * with {@link Persisted#thenCall} or {@link Persisted#thenSend} instead.
     *
     * @param stage the operation, such as an HTTP call or an ask to another entity
     * @param request converts the stage's value to a request; it runs on the entity's thread
     */
    protected final <T> void pipe(CompletionStage<T> stage, Function<? super T, ? extends Request<E, ?>> request) {
        pipe(stage, request, Entity::rethrow);
    }

    /**
     * Like {@link #pipe(CompletionStage, Function)}, but also converts a failure of the stage into a request.
     *
     * @param onFailure receives the cause of the failure, without a wrapping {@link CompletionException}; it runs on
     *     the entity's thread
     */
    protected final <T> void pipe(
            CompletionStage<T> stage,
            Function<? super T, ? extends Request<E, ?>> request,
            Function<? super Throwable, ? extends Request<E, ?>> onFailure) {
        Objects.requireNonNull(stage, "the stage of a pipe must not be null");
        runtime.pipe(null, stage, request, onFailure);
    }

    /**
     * Like {@link #pipe(CompletionStage, Function)}, with a key that works like that of a {@linkplain #timers timer}. The
     * pipe replaces an earlier one with the same key, and it ends when the entity restarts or moves. The outcome of a pipe
     * that was replaced or has ended is dropped, but its work is not canceled.
     *
     * <pre>{@code
     * protected void onActivate() {
     *     pipe("prices", catalog.fetchPrices(), PricesLoaded::new);
     * }
     * }</pre>
     *
     * @param key shared with {@code pipeBlocking}, but not with timers
     */
    // Not final, because an existing subclass may already declare this method.
    protected <T> void pipe(
            String key, CompletionStage<T> stage, Function<? super T, ? extends Request<E, ?>> request) {
        pipe(key, stage, request, Entity::rethrow);
    }

    /** Like {@link #pipe(String, CompletionStage, Function)}, but also converts a failure of the stage into a request. */
    protected <T> void pipe(
            String key,
            CompletionStage<T> stage,
            Function<? super T, ? extends Request<E, ?>> request,
            Function<? super Throwable, ? extends Request<E, ?>> onFailure) {
        Objects.requireNonNull(key, "the key of a pipe must not be null");
        Objects.requireNonNull(stage, "the stage of a pipe must not be null");
        runtime.pipe(key, stage, request, onFailure);
    }

    /**
     * Runs blocking work, such as a JDBC query or an HTTP call, on another thread, and sends this entity the request
     * that the work returns. The entity handles other requests meanwhile.
     *
     * <pre>{@code
     * on(Refresh.class, refresh -> {
     *     String sku = id();
     *     pipeBlocking(() -> new PriceLoaded(prices.find(sku)));
     *     return done();
     * });
     * }</pre>
     *
     * <p>The work starts after the handler's write has committed, and not at all if the handler throws. It runs on a
     * virtual thread on JDK 21 and later, and otherwise in a pool of {@code muster.blocking.call-threads} threads for
     * each entity type. It must not touch the entity's state or fields, so copy what it needs into local variables. If
     * it throws, the failure is logged and the entity restarts. The rules and limits of {@link #pipe} apply. In an
     * {@link EntityKit}, the work runs on the test's thread.
     */
    // Not final, because an existing subclass may already declare this method.
    protected void pipeBlocking(Callable<? extends Request<E, ?>> work) {
        pipeBlocking(work, request -> request);
    }

    /**
     * Like {@link #pipeBlocking(Callable)}, for work that returns a plain value.
     *
     * @param request converts the value to a request; it runs on the entity's thread
     */
    protected <T> void pipeBlocking(Callable<T> work, Function<? super T, ? extends Request<E, ?>> request) {
        pipeBlocking(work, request, Entity::rethrow);
    }

    /**
     * Like {@link #pipeBlocking(Callable, Function)}, but a failure becomes a request, too.
     *
     * @param onFailure receives what the work threw, or {@link Overloaded} if the entity type already had 10,000
     *     blocking calls in progress on this node; it runs on the entity's thread
     */
    protected <T> void pipeBlocking(
            Callable<T> work,
            Function<? super T, ? extends Request<E, ?>> request,
            Function<? super Throwable, ? extends Request<E, ?>> onFailure) {
        Objects.requireNonNull(work, "the work of pipeBlocking must not be null");
        runtime.pipeBlocking(null, work, request, onFailure);
    }

    /** Like {@link #pipeBlocking(Callable)}, with a {@linkplain #pipe(String, CompletionStage, Function) key}. */
    protected void pipeBlocking(String key, Callable<? extends Request<E, ?>> work) {
        pipeBlocking(key, work, request -> request);
    }

    /** Like {@link #pipeBlocking(Callable, Function)}, with a {@linkplain #pipe(String, CompletionStage, Function) key}. */
    protected <T> void pipeBlocking(
            String key, Callable<T> work, Function<? super T, ? extends Request<E, ?>> request) {
        pipeBlocking(key, work, request, Entity::rethrow);
    }

    /**
     * Like {@link #pipeBlocking(Callable, Function, Function)}, with a
     * {@linkplain #pipe(String, CompletionStage, Function) key}.
     */
    protected <T> void pipeBlocking(
            String key,
            Callable<T> work,
            Function<? super T, ? extends Request<E, ?>> request,
            Function<? super Throwable, ? extends Request<E, ?>> onFailure) {
        Objects.requireNonNull(key, "the key of a pipe must not be null");
        Objects.requireNonNull(work, "the work of pipeBlocking must not be null");
        runtime.pipeBlocking(key, work, request, onFailure);
    }

    private static <E extends Entity<E>> Request<E, ?> rethrow(Throwable failure) {
        throw failure instanceof RuntimeException unchecked ? unchecked : new CompletionException(failure);
    }

    /**
     * Called when the entity is activated, after its stored state has been recovered and before its first request.
     * Override it to restart timers from the state. It runs on the entity's thread, like a handler. The default does
     * nothing.
     *
     * <p>A pipe of an earlier instance may still deliver its result, so give a pipe that starts here a
     * {@linkplain #pipe(String, CompletionStage, Function) key}. For work that must finish, use {@link Persisted#thenCall}.
     *
     * <p>If the entity has been erased and is only being watched or queried, its timers are held until it is revived.
     */
    protected void onActivate() {}

    /**
     * Called when the entity is passivated gracefully: because it is idle, is evicted to make room, or its shard moves.
     * It waits for the node's lease, and is not called after a crash, a failed handler or the node's removal. Requests
     * that it sends to other entities are sent, but timers and pipes that it starts are ignored. The default does
     * nothing.
     */
    protected void onPassivate() {}

    /** Returns the state machine through which the hosting node runs this entity. */
    final EntityRuntime<E> runtime() {
        return runtime;
    }
}
