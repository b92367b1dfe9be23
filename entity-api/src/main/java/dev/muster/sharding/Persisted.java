package dev.muster.sharding;

import dev.muster.entityapi.spi.AfterCommit;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A write that a handler has prepared with {@link EventSourcedEntity#persist}, {@link DurableEntity#save} or
 * {@code forget()}. Nothing is stored until the handler returns the effect from {@link #thenReply} or
 * {@link #thenDone}.
 *
 * <p>Before that, the handler can add outbox messages and reminders, which are stored atomically with the events or
 * state, and actions that run after the commit:
 *
 * <pre>{@code
 * on(Pay.class, pay -> persist(new Paid(pay.cents()))
 *         .thenSend(entity(Shop.class, pay.shop()), new Shop.Credit(pay.cents()))
 *         .cancelReminder("expire")
 *         .thenReply(Balance::cents));
 * }</pre>
 *
 * <p>Use an instance only within the handler that created it.
 *
 * @param <S> the type of the entity's state
 */
public final class Persisted<S> {
    private static final Instant LAST_REMINDER_TIME = Instant.ofEpochMilli(Long.MAX_VALUE);

    /** The events to append, or null if this write saves a state or erases the entity. */
    private final @Nullable List<Object> events;

    private final @Nullable S newState;
    private final Entity<?> entity;
    private List<Consumer<? super S>> actions = List.of();

    /** Creates a write that erases the entity. */
    Persisted(Entity<?> entity) {
        this.entity = entity;
        this.events = null;
        this.newState = null;
    }

    Persisted(Entity<?> entity, List<Object> events) {
        this.entity = entity;
        this.events = events;
        this.newState = null;
    }

    Persisted(Entity<?> entity, S newState) {
        this.entity = entity;
        this.events = null;
        this.newState = newState;
    }

    /**
     * Sends a message reliably to another entity, or to this one, once the write has committed (a transactional
     * outbox).
     *
     * <pre>{@code
     * on(Pay.class, pay -> persist(new Paid(pay.cents()))
     *         .thenSend(entity(Shop.class, pay.shop()), new Shop.Credit(pay.cents()))
     *         .thenReply(Balance::cents));
     * }</pre>
     *
     * <p>The message is stored in this entity's outbox as part of the write. Muster resends it until the receiver
     * replies, even if nodes fail in between, and the receiver handles it only once. Messages to the same receiver are
     * delivered in order. To process the result, register {@link Entity#onReply} and {@link Entity#onRejected}.
     *
     * <p>An outbox holds up to 10,000 unanswered messages or 8 MiB, and a tenth of that for a {@link DurableEntity}.
     * While it is full, asks and tells that would add to it are queued in order. Incoming outbox messages, reply
     * handlers and reminders are still handled.
     *
     * @param to a reference obtained from {@link Entity#entity} or {@link Entity#self}
     * @return this write
     * @throws IllegalArgumentException if the receiver's type stores nothing, and therefore cannot detect duplicates
     * @throws IllegalStateException if this write was created by {@code forget()}
     * @throws UnserializableMessage if the message cannot be encoded
     */
    public <T extends Entity<T>> Persisted<S> thenSend(EntityRef<T> to, Request<T, ?> message) {
        entity.runtime().attachMessage(requireWrite(), to, message);
        return this;
    }

    /**
     * Calls an external service reliably once the write has committed. The function that {@link Entity#onCall} or
     * {@link Entity#onCallBlocking} has registered for the record makes the call.
     *
     * <p>The call is stored in this entity's outbox as part of the write, and counts toward its {@linkplain #thenSend limit}.
     * Muster repeats it with the same idempotency key until the service returns a result or rejects it, even if nodes fail in
     * between. The write of its {@link Entity#onReply} or {@link Entity#onRejected} handler takes effect exactly once.
     * Calls run in parallel, so store a call that must follow another in the handler of that one's reply.
     *
     * @return this write
     * @throws IllegalArgumentException if this entity has registered no function for the record
     * @throws IllegalStateException if this write was created by {@code forget()}
     * @throws UnserializableMessage if the record cannot be encoded
     */
    public Persisted<S> thenCall(Request<?, ?> call) {
        Objects.requireNonNull(call, "the call must not be null");
        entity.runtime().attachCall(requireWrite(), entity.self(), call);
        return this;
    }

    /**
     * Stores a reminder with this write. A reminder is a durable timer: the entity receives the request after the
     * delay, on whichever node owns it then, even if it was passivated or the whole cluster was down in between.
     *
     * <pre>{@code
     * on(Open.class, open -> persist(new Opened()).remind("expire", Duration.ofDays(30), new Expire()).thenDone());
     * }</pre>
     *
     * <p>A reminder takes effect once and never early, but it can be late. If its handler throws, it fires again after
     * 30 seconds. An entity can have 1000 reminders; a write that exceeds this limit fails.
     *
     * @param name identifies the reminder, and replaces any earlier one with the same name; 1 to 200 characters
     * @param delay zero or less fires immediately, and a delay that is too long to represent never fires
     * @param request a request that this entity handles
     * @return this write
     * @throws IllegalArgumentException if the name is empty, too long or not valid Unicode
     * @throws IllegalStateException if this write was created by {@code forget()}
     * @throws UnserializableMessage if this entity has no handler for the request, or it cannot be encoded
     */
    public Persisted<S> remind(String name, Duration delay, Request<?, ?> request) {
        Instant now = entity.runtime().now();
        if (delay.isNegative()) {
            return remindAt(name, now, request);
        }
        boolean isNever = delay.toSeconds() >= LAST_REMINDER_TIME.getEpochSecond() - now.getEpochSecond();
        return remindAt(name, isNever ? LAST_REMINDER_TIME : now.plus(delay), request);
    }

    /**
     * Like {@link #remind}, but fires at a point in time.
     *
     * @param time when the reminder is due; a time in the past fires immediately, and {@link Instant#MAX} never fires
     * @return this write
     */
    public Persisted<S> remindAt(String name, Instant time, Request<?, ?> request) {
        entity.runtime().attachReminder(requireWrite(), name, toDueMillis(time), entity.self(), request);
        return this;
    }

    /**
     * Converts to epoch milliseconds, rounding up so that the reminder cannot fire a fraction of a millisecond early.
     */
    private static long toDueMillis(Instant time) {
        if (time.isBefore(Instant.EPOCH)) {
            return 0;
        }
        return time.isBefore(LAST_REMINDER_TIME) ? time.plusNanos(999_999).toEpochMilli() : Long.MAX_VALUE;
    }

    /**
     * Like {@link #remind}, but fires repeatedly on a cron schedule until the reminder is canceled or replaced.
     *
     * <p>All occurrences that are missed while the cluster is down fire as one. A fixed time of day fires exactly once
     * on each matching day, even when daylight saving time changes the clocks.
     *
     * @param cron a five-field crontab(5) expression, such as {@code 0 6 * * MON-FRI}, or a nickname such as
     *     {@code @daily}; {@code docs/reference/delivery.md} describes the syntax
     * @param zone the time zone in which the expression is evaluated
     * @return this write
     * @throws IllegalArgumentException if the expression is invalid or never matches
     */
    public Persisted<S> remindEvery(String name, String cron, ZoneId zone, Request<?, ?> request) {
        entity.runtime().attachRecurringReminder(requireWrite(), name, cron, zone, entity.self(), request);
        return this;
    }

    /**
     * Cancels the reminder with the given name as part of this write. Does nothing if there is no such reminder.
     *
     * @return this write
     * @throws IllegalStateException if this write was created by {@code forget()}
     */
    public Persisted<S> cancelReminder(String name) {
        entity.runtime().attachReminderRemoval(requireWrite(), name);
        return this;
    }

    private Object requireWrite() {
        Object write = events == null ? newState : events;
        if (write == null) {
            throw new IllegalStateException("forget() stores nothing new, so it cannot be combined with "
                    + "thenSend(...) or reminders; store them in an earlier write");
        }
        return write;
    }

    /**
     * Runs an action after the write has committed, whether the request was an ask, a tell, an outbox message or a
     * reminder. Use it for side effects that must not happen unless the write did, such as calling another service:
     *
     * <pre>{@code
     * on(Pay.class, pay -> persist(new Requested(pay.cents()))
     *         .thenRun(state -> pipe(payments.charge(id(), pay.cents()), Charged::new, failure -> new Declined()))
     *         .thenDone());
     * }</pre>
     *
     * <p>The action runs on the entity's thread like a handler, so it must not block, and it may use timers, pipes and
     * other entities. Actions run in the order in which they were added, before the reply is sent. Each runs at most
     * once: it is skipped for a duplicate request that gets a stored reply, and if the node crashes right after the
     * commit. Use {@link #thenSend} or {@link #remind} for work that must survive a crash.
     *
     * <p>If an action throws, the write remains, the other actions run and the caller gets its reply. The failure is
     * then logged and counted, and the entity restarts from its stored state.
     *
     * @param action receives the new state, or the last state after {@code forget()}
     * @return this write
     */
    public Persisted<S> thenRun(Consumer<? super S> action) {
        List<Consumer<? super S>> extended = new ArrayList<>(actions);
        extended.add(Objects.requireNonNull(action, "the action of thenRun must not be null"));
        actions = extended;
        return this;
    }

    /**
     * Returns the effect that performs this write and, after the commit, replies with a value computed from the state.
     *
     * <p>The function should have no side effects outside the entity; use {@link #thenRun} for those. For a plain ask
     * or tell, it runs after the commit. For {@code once} requests, outbox messages and workflow steps, the reply is
     * stored as part of the write, so the function runs just before the write, and nothing is stored if it throws.
     *
     * @param reply receives the new state, or the last state after {@code forget()}; inside the function,
     *     {@code state()} returns the same state
     */
    public <R> Effect<R> thenReply(Function<? super S, ? extends R> reply) {
        return toEffect(reply);
    }

    /**
     * Returns the effect that performs this write and, after the commit, acknowledges a request whose reply type is
     * {@code Void}.
     */
    public Effect<Void> thenDone() {
        return toEffect(null);
    }

    private <R> Effect<R> toEffect(@Nullable Function<? super S, ? extends R> replyFunction) {
        Function<? super S, ? extends R> reply =
                actions.isEmpty() ? replyFunction : new AfterCommit<S, R>(actions, replyFunction);
        if (newState != null) {
            return new Effect.Save<>(newState, reply);
        }
        return events == null ? new Effect.Forget<>(reply) : new Effect.Write<>(events, reply);
    }
}
