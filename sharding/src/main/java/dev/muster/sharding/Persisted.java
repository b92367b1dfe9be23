package dev.muster.sharding;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.behavior.AfterCommit;
import dev.muster.sharding.behavior.OutboxTarget;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.delivery.DeliveryEntry;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.sharding.delivery.Recurrence;
import dev.muster.sharding.request.IdempotencyKey;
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
 * Events or a state about to be written, or an entity about to be erased; says what the caller gets once that is done.
 *
 * @param <S> the state
 */
public final class Persisted<S> {
    private static final Instant LAST_REMINDER_TIME = Instant.ofEpochMilli(Long.MAX_VALUE);

    /** Absent if there are none to be written. */
    private final @Nullable List<Object> events;

    private final @Nullable S newState;
    private final Entity<?> entity;
    private List<Consumer<? super S>> actions = List.of();

    /** Nothing is left. */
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
     * Sends a message to another entity, or to this one, once the write is stored. The message is stored with it, and sent until it is answered, whoever
     * dies in between; the other entity handles it once. Messages to one entity arrive in their order. What is to happen when it is answered or refused
     * says {@link Entity#onReply} and {@link Entity#onRejected}.
     *
     * <pre>{@code
     * on(Pay.class, pay -> persist(new Paid(pay.cents()))
     *         .thenSend(entity(Shop.class, pay.shop()), new Shop.Credit(pay.cents()))
     *         .thenReply(Balance::cents));
     * }</pre>
     *
     * <p>While 10,000 messages of an entity are unanswered, or 8 MiB of them, asks and tells that would send more wait in
     * their order. Stored messages, reply handlers and reminders continue.
     *
     * @param to from {@link Entity#entity}
     * @throws IllegalArgumentException when the other entity stores nothing, so that it could not know what it has handled
     * @throws IllegalStateException after {@code forget()}
     * @throws UnserializableMessage when the message cannot be encoded
     */
    public <T extends Entity<T>> Persisted<S> thenSend(EntityRef<T> to, Request<T, ?> message) {
        OutboxTarget receiver = OutboxTarget.of(to);
        return addToWrite(new OutgoingMessage(0, receiver.entityName(), receiver.encodeRequest(message), ""));
    }

    /**
     * Has this entity get a request after a while, wherever it is then, and also if the whole cluster was down: never early, and once. A reminder takes
     * the place of an earlier one with the same name; an entity may have 1000.
     *
     * <pre>{@code
     * on(Open.class, open -> persist(new Opened()).remind("expire", Duration.ofDays(30), new Expire()).thenDone());
     * }</pre>
     *
     * @throws IllegalStateException after {@code forget()}
     * @throws UnserializableMessage when it is no request of this entity, or cannot be encoded
     */
    public Persisted<S> remind(String name, Duration delay, Request<?, ?> request) {
        Instant now = entity.behavior().now();
        if (delay.isNegative()) {
            return remindAt(name, now, request);
        }
        boolean isNever = delay.toSeconds() >= LAST_REMINDER_TIME.getEpochSecond() - now.getEpochSecond();
        return remindAt(name, isNever ? LAST_REMINDER_TIME : now.plus(delay), request);
    }

    /** As {@link #remind}, at a point in time. A time in the past fires at once, and {@link Instant#MAX} never. */
    public Persisted<S> remindAt(String name, Instant time, Request<?, ?> request) {
        return addToWrite(new Reminder(requireValidName(name), toDueMillis(time), encodeOwnRequest(request), ""));
    }

    /** Rounds up, so that the reminder cannot fire a fraction of a millisecond early. */
    private static long toDueMillis(Instant time) {
        if (time.isBefore(Instant.EPOCH)) {
            return 0;
        }
        return time.isBefore(LAST_REMINDER_TIME) ? time.plusNanos(999_999).toEpochMilli() : Long.MAX_VALUE;
    }

    /**
     * Stores a repeating reminder with this write. Occurrences that pass while the cluster is down fire once. A fixed time of
     * day fires exactly once on each matching day, even when the clocks change.
     *
     * @param cron a crontab(5) expression, such as {@code 0 6 * * MON-FRI} or {@code @daily}; {@code docs/guides/delivery.md} describes
     *     the dialect
     * @throws IllegalArgumentException if the expression is invalid or never matches
     */
    public Persisted<S> remindEvery(String name, String cron, ZoneId zone, Request<?, ?> request) {
        Instant now = entity.behavior().now();
        Recurrence recurrence = Recurrence.fromCron(cron, zone, now);
        return addToWrite(new Reminder(
                requireValidName(name),
                recurrence.nextAfter(now).toEpochMilli(),
                encodeOwnRequest(request),
                recurrence.toStoredText()));
    }

    /** Ends the reminder with that name, if there is one. */
    public Persisted<S> cancelReminder(String name) {
        return addToWrite(new ReminderRemoved(requireValidName(name)));
    }

    private Persisted<S> addToWrite(DeliveryEntry entry) {
        Object write = events == null ? newState : events;
        if (write == null) {
            throw new IllegalStateException(
                    "forget() erases the outbox and all reminders, so it cannot be combined with "
                            + "thenSend(...) or reminders; store them in an earlier write");
        }
        entity.behavior().sideEffects().attachToWrite(entry, write);
        return this;
    }

    private EncodedValue encodeOwnRequest(Request<?, ?> request) {
        return OutboxTarget.of(entity.self()).encodeRequest(request);
    }

    private static String requireValidName(String name) {
        if (name.isEmpty() || name.length() > IdempotencyKey.MAX_LENGTH) {
            throw new IllegalArgumentException("the name of a reminder must have 1 to " + IdempotencyKey.MAX_LENGTH
                    + " characters, had " + name.length());
        }
        return Unicode.requireWellFormed("the name of a reminder", name);
    }

    /**
     * Runs an action after the write has been committed, however the request arrived. Use it for side effects that must
     * not happen unless the write did, such as starting a call to another service:
     *
     * <pre>{@code
     * on(Pay.class, pay -> persist(new Requested(pay.cents()))
     *         .thenRun(state -> pipe(payments.charge(id(), pay.cents()), Charged::new, failure -> new Declined()))
     *         .thenDone());
     * }</pre>
     *
     * <p>The action runs like a handler, so it must not block, and it may use timers, pipes and other entities. Actions
     * run in the order given, before the reply is sent. Each runs at most once: not for a duplicate that gets a stored
     * reply, and not if the node dies right after the commit. Use {@link #thenSend} or {@link #remind} for work that
     * must survive a crash.
     *
     * <p>If an action throws, the write stands, the remaining actions run and the caller gets its reply. The failure is
     * then logged and counted, and the entity restarts from its stored state.
     *
     * @param action receives the new state, or the last state after {@code forget()}
     */
    public Persisted<S> thenRun(Consumer<? super S> action) {
        List<Consumer<? super S>> extended = new ArrayList<>(actions);
        extended.add(Objects.requireNonNull(action, "the action of thenRun must not be null"));
        actions = extended;
        return this;
    }

    /**
     * Replies with a value computed from the new state, or from the last state after {@code forget()}. Inside the
     * function, {@code state()} returns that state, too. The reply is sent only after the commit.
     *
     * <p>The function should have no side effects outside the entity; use {@link #thenRun} for those. For a plain ask or
     * tell it runs after the commit. For {@code once}, stored messages and workflow steps the reply is part of the
     * write, so it runs just before the write is attempted, and nothing is stored if it throws.
     */
    public <R> Effect<R> thenReply(Function<? super S, ? extends R> reply) {
        return toEffect(reply);
    }

    /** Acknowledges without a value, after the write. */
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
