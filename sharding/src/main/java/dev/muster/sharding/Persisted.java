package dev.muster.sharding;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.behavior.Addressee;
import dev.muster.sharding.behavior.AfterCommit;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.delivery.LedgerEntry;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.LedgerEntry.Unneeded;
import dev.muster.sharding.delivery.Recurrence;
import dev.muster.sharding.request.RequestKey;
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

    private final @Nullable S next;
    private final Entity<?> entity;
    private List<Consumer<? super S>> actions = List.of();

    /** Nothing is left. */
    Persisted(Entity<?> entity) {
        this.entity = entity;
        this.events = null;
        this.next = null;
    }

    Persisted(Entity<?> entity, List<Object> events) {
        this.entity = entity;
        this.events = events;
        this.next = null;
    }

    Persisted(Entity<?> entity, S next) {
        this.entity = entity;
        this.events = null;
        this.next = next;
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
        Addressee receiver = Addressee.of(to);
        return wanting(new Outgoing(0, receiver.name(), receiver.encoded(message), ""));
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
        return wanting(new Reminder(named(name), dueMillis(time), own(request), ""));
    }

    /** Rounds up, so that the reminder cannot fire a fraction of a millisecond early. */
    private static long dueMillis(Instant time) {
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
        Recurrence recurrence = Recurrence.of(cron, zone, now);
        return wanting(
                new Reminder(named(name), recurrence.after(now).toEpochMilli(), own(request), recurrence.text()));
    }

    /** Ends the reminder with that name, if there is one. */
    public Persisted<S> cancelReminder(String name) {
        return wanting(new Unneeded(named(name)));
    }

    private Persisted<S> wanting(LedgerEntry entry) {
        Object write = events == null ? next : events;
        if (write == null) {
            throw new IllegalStateException(
                    "forget() erases what is still to be sent and what the entity is to be reminded of; store and send that before");
        }
        entity.behavior().turn().wants(entry, write);
        return this;
    }

    private Encoded own(Request<?, ?> request) {
        return Addressee.of(entity.self()).encoded(request);
    }

    private static String named(String name) {
        if (name.isEmpty() || name.length() > RequestKey.LONGEST) {
            throw new IllegalArgumentException("the name of a reminder must have 1 to " + RequestKey.LONGEST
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
        List<Consumer<? super S>> all = new ArrayList<>(actions);
        all.add(Objects.requireNonNull(action, "the action of thenRun must not be null"));
        actions = all;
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
        return effect(reply);
    }

    /** Acknowledges without a value, after the write. */
    public Effect<Void> thenDone() {
        return effect(null);
    }

    private <R> Effect<R> effect(@Nullable Function<? super S, ? extends R> replyOnly) {
        Function<? super S, ? extends R> reply =
                actions.isEmpty() ? replyOnly : new AfterCommit<S, R>(actions, replyOnly);
        if (next != null) {
            return new Effect.Save<>(next, reply);
        }
        return events == null ? new Effect.Forget<>(reply) : new Effect.Write<>(events, reply);
    }
}
