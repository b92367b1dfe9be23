package dev.muster.sharding;

import dev.muster.sharding.behavior.BehaviorOutput;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.PipeCalls;
import dev.muster.sharding.behavior.PipeSink;
import dev.muster.sharding.behavior.SideEffectCollector;
import dev.muster.sharding.threads.Drainable;
import java.time.Duration;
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
 * An object with an id that lives on one node of the cluster and handles one request at a time. This kind keeps nothing:
 * its fields are gone when it is passivated or moves; {@link DurableEntity} and {@link EventSourcedEntity} remember.
 *
 * <p>The constructor declares a handler for each request with {@link #on}. All methods are called by one thread at a time, and
 * handlers should not block: use {@link #pipe} for asynchronous work and {@link #pipeBlocking} for blocking calls.
 *
 * @param <E> the class itself
 */
public abstract class Entity<E extends Entity<E>> {
    private final EntityBehavior behavior;
    private final Timers<E> timers;

    /** Only subclasses make entities. */
    protected Entity() {
        behavior = new EntityBehavior(getClass().getSimpleName(), this::onActivate, this::onPassivate);
        timers = new BehaviorTimers<>(behavior.sideEffects());
        if (this instanceof Drainable drainable) {
            behavior.setDrainable(drainable);
        }
    }

    /**
     * Declares how requests of one record type are handled; to be called in the constructor, once for each.
     *
     * @throws IllegalStateException when the type has a handler already, or the entity is constructed
     */
    @SuppressWarnings("unchecked") // the behavior calls a handler only with instances of the class it was declared for
    protected final <R, Q extends Request<E, R>> void on(
            Class<Q> type, Function<? super Q, ? extends Effect<R>> handler) {
        behavior.handlers().addRequestHandler(type, (Function<Object, Effect<?>>) (Function<?, ?>) handler);
    }

    /**
     * Declares what happens when a message of one record type, which this entity has sent by {@link Persisted#thenSend}, is answered; to be called in the
     * constructor. What the handler stores counts once.
     *
     * <pre>{@code
     * onReply(Stock.Take.class, (take, left) -> persist(new Taken(take.item())).thenDone());
     * }</pre>
     *
     * @throws IllegalStateException when the type has such a handler already, or the entity is constructed
     */
    @SuppressWarnings({"unchecked", "NullAway"}) // the reply is what the request declares: R, null only for Void
    protected final <R, Q extends Request<?, R>> void onReply(
            Class<Q> messageType, BiFunction<? super Q, ? super R, Effect<Void>> handler) {
        behavior.handlers().addReplyHandler(messageType, (message, reply) -> handler.apply((Q) message, (R) reply));
    }

    /**
     * The same when the other entity refuses the message, with its reason. Where there is no such handler, refusals are logged.
     *
     * <pre>{@code
     * onRejected(Shop.Credit.class, (credit, reason) -> persist(new Returned(credit.cents())).thenDone());
     * }</pre>
     */
    @SuppressWarnings("unchecked") // the behavior calls it only with messages of the class it was declared for
    protected final <Q extends Request<?, ?>> void onRejected(
            Class<Q> messageType, BiFunction<? super Q, String, Effect<Void>> handler) {
        behavior.handlers().addRejectionHandler(messageType, (message, reason) -> handler.apply((Q) message, reason));
    }

    /**
     * Accepts a request in the form that an earlier release used, and converts it to one that has a handler. Call this in the constructor of the
     * entity that receives the request. It applies to stored messages and reminders, which may be read many releases after they were written, and to
     * requests from callers of the earlier release during a rollout. The sender's {@link #onReply} and {@link #onRejected} get the converted request.
     *
     * <pre>{@code
     * @Wire(version = 2) public record Credit(long cents, String currency) implements Request<Shop, Void> {}
     * @Wire("Credit") record FirstCredit(long euros) {}
     *
     * upcastRequest(FirstCredit.class, Credit.class, old -> new Credit(old.euros() * 100, "EUR"));
     * }</pre>
     *
     * <p>Both forms have the reply type of {@code currentType}. The upcast can be removed once no such request is pending; until then, a release without
     * it is refused at start.
     *
     * @param oldType a record with the wire name, version and components that the request had
     * @param currentType a request for which this entity has a handler
     * @param upcast must have no side effects, because it runs on any thread and possibly more than once. If it throws or returns null, an ask fails
     *     with {@link UnserializableMessage}, and a stored request stays pending
     * @throws IllegalStateException when {@code oldType} already has an upcast, or the constructor has returned
     */
    protected final <O, Q extends Request<E, ?>> void upcastRequest(
            Class<O> oldType, Class<Q> currentType, Function<? super O, ? extends Q> upcast) {
        behavior.upcasts().addRequestUpcast(oldType, currentType, request -> upcast.apply(oldType.cast(request)));
    }

    /**
     * Stores messages and reminders of a new form in an earlier one while a release serves, or may come back, that cannot read the new form. Call this
     * in the constructor of the entity that receives the request, together with the {@link #upcastRequest} for the way back. Without it, a request
     * that would store such a message or reminder waits until the rollout is over. Requests sent by {@code ask} and {@code tell} are not converted.
     *
     * <pre>{@code
     * downcastRequest(Credit.class, FirstCredit.class, credit -> new FirstCredit(credit.cents() / 100));
     * }</pre>
     *
     * @param downcast must have no side effects and must not return null; it runs in the handler of the sender
     * @throws IllegalStateException when {@code currentType} already has a downcast, or the constructor has returned
     */
    protected final <Q extends Request<E, ?>, O> void downcastRequest(
            Class<Q> currentType, Class<O> oldType, Function<? super Q, ? extends O> downcast) {
        behavior.upcasts()
                .addRequestDowncast(currentType, oldType, request -> downcast.apply(currentType.cast(request)));
    }

    /** Answers with {@code value}. */
    protected final <R> Effect<R> reply(R value) {
        return new Effect.Reply<>(value);
    }

    /** Refuses the request; the caller gets {@link RequestRejected} with this reason. */
    protected final <R> Effect<R> reject(String reason) {
        return new Effect.Reject<>(reason);
    }

    /** Acknowledges without a value. */
    protected final Effect<Void> done() {
        return new Effect.Done();
    }

    /**
     * Answers later: the request waits in {@code waiting}, which another handler empties. Nobody waits for the answer to what is told, or to what the
     * entity sends itself by timers and pipes; such a request is over with this.
     */
    protected final <R> Effect<R> replyLater(Waiting<R> waiting) {
        behavior.sideEffects().deferReplyTo(waiting.replies());
        return new Effect.Later<>();
    }

    /**
     * This entity's id.
     *
     * @throws IllegalStateException in the constructor, where it is not known yet
     */
    protected final String id() {
        return behavior.id();
    }

    /**
     * A reference to this entity, to give away or to send itself requests.
     *
     * @throws IllegalStateException in the constructor
     */
    @SuppressWarnings("unchecked") // E is the class itself
    protected final EntityRef<E> self() {
        return entity((Class<E>) getClass(), id());
    }

    /**
     * A reference to another entity, of this type or another. What a handler sends leaves after its write is stored, in order; when the handler
     * throws or its write is refused, nothing leaves, and nobody hears of an ask. Handlers must not wait for answers; {@link #pipe} delivers them as requests:
     *
     * <pre>{@code
     * on(Order.class, order -> {
     *     pipe(entity(Stock.class, order.item()).ask(new Stock.Take(1)), Taken::new, failure -> new NotTaken());
     *     return done();
     * });
     * }</pre>
     *
     * @throws IllegalArgumentException when the node does not know the type, or the id is empty, too long, or not Unicode
     * @throws IllegalStateException in the constructor
     */
    protected final <T extends Entity<T>> EntityRef<T> entity(Class<T> type, String id) {
        return behavior.reference(type, id);
    }

    /**
     * The time now, by the clock of this node; in an {@link EntityKit} virtual time, which a test can move. Another node's clock may be a
     * little behind: a time that was stored there may be later than now. {@code apply} must not ask for the time: put it into the event.
     *
     * <pre>{@code
     * on(Reserve.class, reserve -> persist(new Reserved(reserve.item(), now().plus(TEN_MINUTES))).thenDone());
     *
     * protected void onActivate() {
     *     timers().after("expiry", Duration.between(now(), state().until()), new Expire());
     * }
     * }</pre>
     *
     * @throws IllegalStateException in the constructor
     */
    protected Instant now() { // not final: an entity may have had a method of that name before
        return behavior.now();
    }

    /** This entity's timers. */
    protected final Timers<E> timers() {
        return timers;
    }

    /**
     * Sends this entity the request that {@code request} makes of the value of {@code stage}, when it completes. When the stage
     * or the function fails, that counts as a failing handler: it is logged, and the entity restarts.
     *
     * <p>An entity whose pipe is under way does not leave memory as idle or to make room. When its shard moves, it fails or its node ends,
     * the request is lost, as timers are: begin lasting work again in {@link #onActivate}. While 1000 pipes are under way, requests of
     * others are refused as {@link Overloaded}.
     */
    protected final <T> void pipe(CompletionStage<T> stage, Function<? super T, ? extends Request<E, ?>> request) {
        pipe(stage, request, Entity::rethrow);
    }

    /** As {@link #pipe(CompletionStage, Function)}, with a request for the case that the stage fails. */
    protected final <T> void pipe(
            CompletionStage<T> stage,
            Function<? super T, ? extends Request<E, ?>> request,
            Function<? super Throwable, ? extends Request<E, ?>> onFailure) {
        Objects.requireNonNull(stage, "the stage of a pipe must not be null");
        behavior.sideEffects()
                .addOutput(
                        new BehaviorOutput.Pipe(pipe -> stage.whenComplete(forwardToPipe(pipe, request, onFailure))));
    }

    /**
     * Runs blocking work, such as a JDBC query or an HTTP call, on another thread, and sends this entity the request that
     * the work returns. The entity handles other requests meanwhile.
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
     * virtual thread on JDK 21 and later, and otherwise in a pool of {@code muster.blocking.call-threads} threads for each
     * entity type. It must not touch the entity's state or fields, so copy what it needs into local variables. If it
     * throws, the failure is logged and the entity restarts. The rules and limits of {@link #pipe} apply. In an {@link
     * EntityKit}, the work runs on the test's thread.
     */
    protected void pipeBlocking(Callable<? extends Request<E, ?>> work) { // Not final: a subclass may have this method.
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
     * @param onFailure receives what the work threw, or {@link Overloaded} if the entity type already had 10,000 blocking
     *     calls in progress on this node; it runs on the entity's thread
     */
    protected <T> void pipeBlocking(
            Callable<T> work,
            Function<? super T, ? extends Request<E, ?>> request,
            Function<? super Throwable, ? extends Request<E, ?>> onFailure) {
        Objects.requireNonNull(work, "the work of pipeBlocking must not be null");
        behavior.sideEffects()
                .addOutput(new BehaviorOutput.Pipe(
                        pipe -> PipeCalls.startBlocking(pipe, work, forwardToPipe(pipe, request, onFailure))));
    }

    @SuppressWarnings("NullAway") // The value is null only if the user's work or stage produced null.
    private <T> BiConsumer<@Nullable T, @Nullable Throwable> forwardToPipe(
            PipeSink pipe,
            Function<? super T, ? extends Request<E, ?>> request,
            Function<? super Throwable, ? extends Request<E, ?>> onFailure) {
        return (value, failure) -> pipe.accept(
                () -> failure == null ? request.apply(value) : onFailure.apply(PipeCalls.unwrapCause(failure)));
    }

    private static <E extends Entity<E>> Request<E, ?> rethrow(Throwable failure) {
        throw failure instanceof RuntimeException unchecked ? unchecked : new CompletionException(failure);
    }

    /** Called when the entity has come into memory with its stored state, before the first request. */
    protected void onActivate() {}

    /** Called when the entity leaves memory in good order: idle, or its shard moves. Not called after a crash or a failure. */
    protected void onPassivate() {}

    /** The machine behind this entity, for its host. */
    final EntityBehavior behavior() {
        return behavior;
    }

    /** The user's view of the behavior's timers. */
    private record BehaviorTimers<E extends Entity<E>>(SideEffectCollector sideEffects) implements Timers<E> {
        @Override
        public void after(String key, Duration delay, Request<E, ?> request) {
            boolean isOverdue = delay.isNegative(); // a deadline may have passed while the entity was away
            sideEffects.addOutput(new BehaviorOutput.Schedule(key, isOverdue ? Duration.ZERO : delay, request));
        }

        @Override
        public void every(String key, Duration period, Request<E, ?> request) {
            sideEffects.addOutput(new BehaviorOutput.Repeat(key, period, request));
        }

        @Override
        public void cancel(String key) {
            sideEffects.addOutput(new BehaviorOutput.Cancel(key));
        }
    }
}
