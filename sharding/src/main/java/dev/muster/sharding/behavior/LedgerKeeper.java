package dev.muster.sharding.behavior;

import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.Agenda;
import dev.muster.sharding.delivery.Answered;
import dev.muster.sharding.delivery.DeferredReaction;
import dev.muster.sharding.delivery.Inbox;
import dev.muster.sharding.delivery.Ledger;
import dev.muster.sharding.delivery.LedgerEntry;
import dev.muster.sharding.delivery.LedgerEntry.ForgottenTo;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.LedgerEntry.Settled;
import dev.muster.sharding.delivery.LedgerEntry.Unneeded;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.delivery.Recurrence;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.delivery.Retention;
import dev.muster.sharding.delivery.RetryState;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.SettledKey;
import dev.muster.sharding.request.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link Ledger} of one entity, and sees to it that whatever has a key counts once: a request of a caller, a message of another entity, the
 * answer to a message, a reminder. What the entity stores because of it is stored together with the note that it is done. Not thread safe: the entity's
 * instance owns it.
 */
public final class LedgerKeeper {
    /** A caller's clock may be so far ahead of this node's. */
    private static final Duration CLOCKS_DIFFER = Duration.ofMinutes(1);

    /** An entity that owes a message is looked after at least so often, should its node end. */
    private static final long WATCHED_MILLIS = 10_000;

    private final TypeProtocol protocol;
    private final Retention retention;
    private final long seed;
    private @Nullable Ledger ledger;
    /** What has a key, and is at work: a {@link Keyed}, {@link Sent}, {@link Reminder}, {@link DeferredReaction} or {@link Outgoing}. */
    private @Nullable Object inHand;

    /** What is being written. */
    private LedgerPart news = LedgerPart.NOTHING;

    private record Keyed(RequestKey key, Class<?> request) {}

    private record Sent(SendKey key, Class<?> request) {}

    /** The code that makes an answer failed, so nothing may be written. */
    public static final class AnswerFailed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient Throwable failure;

        AnswerFailed(Throwable failure) {
            super(failure);
            this.failure = failure;
        }

        /** What the code threw. */
        public Throwable failure() {
            return failure;
        }
    }

    /**
     * For one instance of an entity.
     *
     * @param seed differs from that of each other instance
     */
    public LedgerKeeper(TypeProtocol protocol, Retention retention, long seed) {
        this.protocol = protocol;
        this.retention = protocol.isDurable() ? retention.withEachState() : retention;
        this.seed = seed;
    }

    /** Takes a request in hand. True if it needs no handler: it has a key, and is answered as it was before, or refused. */
    public boolean settles(Delivery delivery, Object request, long nowMillis) {
        inHand = null;
        if (delivery.key() instanceof RequestKey key) {
            return settles(key, delivery, request, nowMillis);
        }
        if (delivery.key() instanceof SendKey key) {
            Answer answer = ledger == null ? null : ledger.answerTo(key);
            if (answer == null) {
                inHand = new Sent(key, request.getClass());
                return false;
            }
            delivery.replyTo().answer(answer);
            return true;
        }
        return false;
    }

    private boolean settles(RequestKey key, Delivery delivery, Object request, long nowMillis) {
        Answered before = ledger == null ? null : ledger.find(key);
        if (before != null && protocol.isSameRequest(before.request(), request.getClass())) {
            delivery.replyTo().answer(before.answer());
        } else if (before != null) {
            refuse(
                    delivery,
                    Verdict.REJECTED,
                    "has answered another request with the key [" + key.text() + "]: " + before.request());
        } else if (key.firstTriedMillis() > nowMillis + CLOCKS_DIFFER.toMillis()) {
            refuse(
                    delivery,
                    Verdict.REJECTED,
                    "gets the key [" + key.text()
                            + "] from the future: the clocks of the nodes differ by more than a minute");
        } else if (ledger != null && ledger.mayHaveForgotten(key)) {
            refuse(
                    delivery,
                    Verdict.FORGOTTEN,
                    "has forgotten older keys than [" + key.text()
                            + "], so it is not known whether this request has run");
        } else {
            inHand = new Keyed(key, request.getClass());
            return false;
        }
        return true;
    }

    private static void refuse(Delivery delivery, Verdict verdict, String why) {
        delivery.replyTo().fail(verdict, delivery.label() + " " + why);
    }

    /** Takes a reminder in hand that is due. */
    public void takes(Reminder due) {
        inHand = due;
    }

    /** Makes the next write store a reply whose handler has to wait. */
    public void takes(DeferredReaction deferred) {
        inHand = deferred;
    }

    /** Takes the answer to a message in hand. */
    public void takes(Outgoing answered) {
        inHand = answered;
    }

    /** Whatever is in hand is over, or is being written. */
    public void putDown() {
        inHand = null;
    }

    /** Whether what is in hand has a key, so that it must be stored that it is done. */
    public boolean isInHand() {
        return inHand != null;
    }

    /** The class of the request being handled, if its reply is stored; otherwise null. */
    public @Nullable Class<?> repliesTo() {
        if (inHand instanceof Keyed asked) {
            return asked.request();
        }
        return inHand instanceof Sent sent ? sent.request() : null;
    }

    /** Whether one of the entity's messages will never be sent again. */
    public boolean isSettled(SettledKey key) {
        return ledger == null || ledger.isSettled(key);
    }

    /**
     * Returns the ledger entries for the write that the behavior has begun. If the reply is stored, too, this runs the
     * reply function, but only after every check that could still prevent the write.
     *
     * @param isKnown whether all members can read more than answers
     * @param isFromCaller whether the request is an ask or a tell, which are subject to back-pressure
     * @param trace the trace context of the messages and reminders that the code wants
     * @throws AnswerFailed when the reply function fails or the write exceeds a limit
     * @throws NotYet when a member could not read the entries
     * @throws MustWait when the outbox is full
     */
    public LedgerPart begin(EntityBehavior behavior, Instant now, boolean isKnown, boolean isFromCaller, String trace) {
        news = LedgerPart.NOTHING;
        long nowMillis = now.toEpochMilli();
        List<LedgerEntry> wanted = new ArrayList<>();
        if (inHand instanceof Reminder due) {
            wanted.add(next(due, now));
        } else if (inHand instanceof Outgoing message) {
            wanted.add(new Settled(message.number()));
        } else if (inHand instanceof DeferredReaction deferred) {
            wanted.add(new Settled(deferred.message().number()));
            wanted.add(deferred.toReminder(nowMillis));
        }
        behavior.wanted().forEach(entry -> wanted.add(entry.tracedAs(trace)));
        if (!isKnown && (!wanted.isEmpty() || inHand instanceof Sent)) {
            throw new NotYet("a member is of a release without thenSend(...) and reminders");
        }
        if (!behavior.wanted().isEmpty()) {
            requireReminderLimit(wanted);
            requireRoom(wanted, isFromCaller, nowMillis);
        }
        List<Answered> answered = List.of();
        if (inHand instanceof Keyed asked) {
            Answer answer = answer(asked.request(), behavior.answerAhead());
            answered = List.of(new Answered(asked.key(), WireNames.of(asked.request()), nowMillis, answer));
        } else if (inHand instanceof Sent sent) {
            Answer answer = answer(sent.request(), behavior.answerAhead());
            wanted.add(0, new Incoming(sent.key().origin(), sent.key().number(), answer));
        }
        if (ledger != null || !wanted.isEmpty() || !answered.isEmpty()) {
            ledger().expire(nowMillis);
            news = isKnown
                    ? ledger().next(wanted, answered, TimeUnit.MILLISECONDS.toMicros(nowMillis))
                    : new LedgerPart(0, answered, List.of());
        }
        return news;
    }

    /** What comes again does so outside the trace, which would never end otherwise. */
    private static LedgerEntry next(Reminder due, Instant now) {
        if (due.rule().isEmpty()) {
            return new Unneeded(due.name());
        }
        Instant before = Instant.ofEpochMilli(due.dueMillis());
        Instant next = Recurrence.parse(due.rule()).after(before.isAfter(now) ? before : now);
        return new Reminder(due.name(), next.toEpochMilli(), due.request(), due.rule());
    }

    private void requireRoom(List<LedgerEntry> wanted, boolean isFromCaller, long nowMillis) {
        List<Outgoing> messages = wanted.stream()
                .filter(Outgoing.class::isInstance)
                .map(Outgoing.class::cast)
                .toList();
        if (messages.size() > Outbox.MOST) {
            throw new AnswerFailed(new IllegalStateException("a write may send " + Outbox.MOST + " messages, not "
                    + messages.size() + "; send the others with later ones"));
        }
        Outbox outbox = outbox();
        // A reply handler is what makes room, so it never waits.
        if (outbox == null || messages.isEmpty() || inHand instanceof Outgoing || outbox.hasRoomFor(messages)) {
            return;
        }
        if (isFromCaller || !outbox.acceptsOverflow(messages, nowMillis)) {
            throw new MustWait(
                    "it has " + outbox.unanswered() + " messages to others that are not answered yet",
                    false,
                    () -> outbox.hasRoomFor(messages));
        }
        outbox.overflowed(nowMillis);
    }

    private void requireReminderLimit(List<LedgerEntry> wanted) {
        Reminders reminders = Objects.requireNonNullElseGet(reminders(), Reminders::new);
        if (reminders.sizeAfter(wanted) > Math.max(Reminders.MOST, reminders.size())) {
            throw new AnswerFailed(new IllegalStateException("an entity may have " + Reminders.MOST
                    + " reminders; give those that replace each other one name"));
        }
    }

    /**
     * Checks that no stored message is in flight, other than the one being handled. An erased entity could neither send
     * its messages nor recognize duplicates.
     *
     * @throws MustWait if one is
     */
    public void requireErasable() {
        Ledger current = ledger;
        String hindrance = current == null ? null : current.hindrance(handledNumber());
        if (current != null && hindrance != null) {
            throw new MustWait(hindrance, true, () -> current.hindrance() == null);
        }
    }

    /** Returns whether the erasure that the current message asks for waits, through other entities, for itself. */
    public boolean isInErasureCycle() {
        Outbox outbox = outbox();
        return outbox != null && outbox.isInErasureCycle(handledNumber());
    }

    /** Returns the number of the entity's own message that is being handled, or whose reply is; 0 if there is none. */
    private long handledNumber() {
        Outbox outbox = outbox();
        if (inHand instanceof Sent sent && outbox != null && sent.key().origin().life() == outbox.life()) {
            return sent.key().number();
        }
        return inHand instanceof Outgoing message ? message.number() : 0;
    }

    private Answer answer(Class<?> request, Output output) {
        if (output instanceof Output.Reject reject) {
            return Answer.of(Verdict.REJECTED, reject.reason());
        }
        if (output instanceof Output.Reply reply) {
            return Answer.success(protocol.reply(request, reply.value()));
        }
        if (output instanceof Output.Fail fail) {
            throw new AnswerFailed(fail.cause());
        }
        throw new AssertionError("no answer: " + output);
    }

    /** When the entity must come into memory for what is being written, should it leave; {@link Agenda#NEVER} if it need not. */
    public long wakeMillis(long nowMillis) {
        long wakeMillis = Agenda.NEVER;
        for (LedgerEntry entry : news.entries()) {
            if (entry instanceof Outgoing) {
                wakeMillis = Math.min(wakeMillis, nowMillis + WATCHED_MILLIS);
            } else if (entry instanceof Reminder reminder) {
                wakeMillis = Math.min(wakeMillis, reminder.dueMillis());
            }
        }
        return wakeMillis;
    }

    /** The same for what is stored. */
    public long nextWakeMillis(long nowMillis) {
        Reminders reminders = reminders();
        Outbox outbox = outbox();
        long wakeMillis = reminders == null ? Agenda.NEVER : reminders.nextMillis();
        if (outbox == null || outbox.size() == 0) {
            return wakeMillis;
        }
        long pauseNanos = outbox.nextInNanos(System.nanoTime());
        long pauseMillis = pauseNanos == Long.MAX_VALUE ? 0 : TimeUnit.NANOSECONDS.toMillis(pauseNanos);
        return Math.min(wakeMillis, nowMillis + WATCHED_MILLIS + pauseMillis);
    }

    /** What was begun is written. */
    public void written() {
        if (!news.isEmpty()) {
            ledger().written(news);
            news = LedgerPart.NOTHING;
        }
    }

    /** Takes what is stored. */
    public void add(LedgerPart stored) {
        if (!stored.isEmpty()) {
            ledger().add(stored);
        }
    }

    /** Another entity had this id, and was erased: what others have sent up to now may have been for that one, so they are asked again. */
    public void livesAgain(Instant now) {
        long micros = TimeUnit.MILLISECONDS.toMicros(now.plus(CLOCKS_DIFFER).toEpochMilli());
        add(new LedgerPart(0, List.of(), List.of(new ForgottenTo(micros))));
    }

    private Ledger ledger() {
        if (ledger == null) {
            ledger = new Ledger(retention, seed);
        }
        return ledger;
    }

    /** Forgets everything, as nothing of it is stored any more, or it is read anew. */
    public void clear() {
        ledger = null;
    }

    /** The messages that the entity has still to send; null if it never had one. */
    public @Nullable Outbox outbox() {
        return ledger == null ? null : ledger.outbox();
    }

    /** Those that it has handled; null if it never had one. */
    public @Nullable Inbox inbox() {
        return ledger == null ? null : ledger.inbox();
    }

    /** What it wants to be reminded of; null if it never wanted anything. */
    public @Nullable Reminders reminders() {
        return ledger == null ? null : ledger.reminders();
    }

    /** Returns the delivery progress and back-off to hand to the next instance, or null if there is none. */
    public @Nullable RetryState retryState() {
        RetryState state = ledger == null ? null : ledger.retryState();
        return state == null || state.isEmpty() ? null : state;
    }

    /** Applies the retry state of the previous instance, after recovery. */
    public void resume(@Nullable RetryState previous) {
        if (ledger != null && previous != null) {
            ledger.resume(previous);
        }
    }

    /** How much there is to be stored with a state. */
    public int size() {
        return ledger == null ? 0 : ledger.size();
    }

    /** All that is to be stored with the state. */
    public LedgerPart all() {
        return ledger == null ? LedgerPart.NOTHING : ledger.all();
    }

    /** The same once what has been begun is written. */
    public LedgerPart allToBe() {
        if (news.isEmpty()) {
            return all();
        }
        Ledger next = new Ledger(retention, seed);
        next.add(all());
        next.add(news);
        return next.all();
    }
}
