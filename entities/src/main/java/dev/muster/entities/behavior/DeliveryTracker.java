package dev.muster.entities.behavior;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.LegacyErasure;
import dev.muster.entities.delivery.DeliveryEntry.MessageSettled;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.delivery.Inbox;
import dev.muster.entities.delivery.LegacyErasures;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.delivery.Recurrence;
import dev.muster.entities.delivery.Reminders;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.entities.delivery.RetryState;
import dev.muster.entities.delivery.StoredReplies;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.foundation.request.DeliveryKey;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.threads.ClockRange;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the {@link DeliveryState} of one entity and makes each keyed input take effect exactly once. A keyed input
 * is a request with an idempotency key, a message from another entity's outbox, the reply to one of this entity's
 * outbox messages, or a reminder.
 *
 * <p>The tracker holds the input that is being handled. When the handler writes, the record that this input is done
 * goes into the same atomic write as the events or the state, so a duplicate is recognized after any crash.
 *
 * <p>Not thread safe: the entity instance owns it.
 */
public final class DeliveryTracker {
    /** How far a caller's clock may be ahead of this node's clock. */
    public static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

    private static final long MICROS_PER_MILLI = 1_000;

    /**
     * An entity with unsent outbox messages is woken at least this often, so that they are still delivered if its node
     * dies.
     */
    public static final long OUTBOX_WAKEUP_MILLIS = 10_000;

    private final TypeProtocol protocol;
    private final ReplyRetention retention;
    private final ClockRange clock;
    private final long seed;
    private @Nullable DeliveryState deliveryState;
    /**
     * The keyed input that is being handled: a {@link IdempotentRequest}, {@link KeyedMessage}, {@link Reminder},
     * or {@link Replies}.
     */
    private @Nullable Object currentInput;

    /** The changes to the delivery state in the write that is in progress. */
    private DeliveryRecord pendingChanges = DeliveryRecord.EMPTY;

    private boolean overfillsOutbox;

    private record IdempotentRequest(IdempotencyKey key, Class<?> request) {}

    private record Replies(List<OutgoingMessage> answered) {}

    private record KeyedMessage(OutboxMessageKey key, Class<?> request) {}

    /** Signals that nothing may be written, because user code threw or the write exceeds a limit. */
    public static final class WriteAbortedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient Throwable failure;

        public WriteAbortedException(Throwable failure) {
            super(failure);
            this.failure = failure;
        }

        /** Returns the exception that fails the entity. */
        public Throwable failure() {
            return failure;
        }
    }

    /**
     * Creates the tracker of one entity instance.
     *
     * @param seed a value that differs between instances
     */
    public DeliveryTracker(TypeProtocol protocol, ReplyRetention retention, long seed, ClockRange clock) {
        this.clock = clock;
        this.protocol = protocol;
        this.retention = protocol.isDurable() ? retention.forDurableEntity() : retention;
        this.seed = seed;
    }

    /** Makes a new keyed request the current input, so that the next write stores its reply. */
    public void beginRequest(@Nullable DeliveryKey key, Class<?> request) {
        currentInput = key instanceof IdempotencyKey idempotent
                ? new IdempotentRequest(idempotent, request)
                : key instanceof OutboxMessageKey message ? new KeyedMessage(message, request) : null;
    }

    public @Nullable DeliveryState state() {
        return deliveryState;
    }

    /** Makes a due reminder the current input, so that the next write removes or reschedules it. */
    public void beginReminder(Reminder due) {
        currentInput = due;
    }

    /** Returns whether the reminder with this name is the current input. */
    public boolean isFiring(String name) {
        return currentInput instanceof Reminder due && due.name().equals(name);
    }

    /**
     * Makes the reply to an outbox message the current input, so that the next write removes the message from the
     * outbox.
     */
    public void beginReply(OutgoingMessage answered) {
        beginReplies(List.of(answered));
    }

    public void beginReplies(List<OutgoingMessage> answered) {
        currentInput = new Replies(answered);
    }

    public void clearCurrentInput() {
        currentInput = null;
    }

    /** Returns whether a message has taken effect but has no reply yet.  */
    public boolean isDeferredMessage(OutboxMessageKey key) {
        Inbox inbox = inbox();
        return inbox != null && inbox.isDeferred(key);
    }

    /** Returns whether the outbox is not empty or a reminder is due. */
    public boolean hasDueWork(long nowMillis) {
        Outbox outbox = outbox();
        Reminders reminders = reminders();
        return (outbox != null && outbox.size() > 0) || (reminders != null && reminders.firstDue(nowMillis) != null);
    }

    /** Returns whether the outbox, the inbox or the replies have changed since the last write. */
    public boolean hasUnstoredProgress() {
        Outbox outbox = outbox();
        Inbox inbox = inbox();
        StoredReplies replies = replies();

        return (outbox != null && outbox.hasUnstoredSettlements())
                || (inbox != null && inbox.hasUnstoredEvictions())
                || (replies != null && replies.hasUnstoredChanges());
    }

    /** Returns the stored replies, or null if the entity has never had one. */
    public @Nullable StoredReplies replies() {
        return deliveryState == null ? null : deliveryState.replies();
    }

    /** Returns the class of the current request if its reply will be stored, and otherwise null. */
    public @Nullable Class<?> storedReplyRequestType() {
        if (currentInput instanceof IdempotentRequest idempotent) {
            return idempotent.request();
        }
        return currentInput instanceof KeyedMessage keyedMessage ? keyedMessage.request() : null;
    }

    /**
     * Returns whether one of this entity's outbox messages is settled, which means that it will never be sent again.
     */
    public boolean isSettled(SettlementQueryKey key) {
        return deliveryState == null || deliveryState.isMessageSettled(key);
    }

    /**
     * Returns the changes to the delivery state for the write that the behavior has started. If the reply is stored,
     * this also runs the reply function, but only after every check that could still prevent the write.
     *
     * @param trace the trace context to store with new messages and reminders
     * @param applyEvents computes the next state; it runs after those checks, because it may change the state in place
     * @throws WriteAbortedException if the reply function fails or the write exceeds a limit
     */
    public DeliveryRecord prepareWrite(EntityBehavior behavior, Instant now, String trace, Runnable applyEvents) {
        pendingChanges = DeliveryRecord.EMPTY;
        overfillsOutbox = false;
        long nowMillis = now.toEpochMilli();
        List<DeliveryEntry> entries = new ArrayList<>();
        if (currentInput instanceof Reminder due) {
            entries.add(nextOccurrence(due, now));
        } else if (currentInput instanceof Replies replies) {
            replies.answered().forEach(message -> entries.add(new MessageSettled(message.number())));
        }
        LegacyErasure overtaken = findOvertakenErasure();
        if (overtaken != null) {
            entries.add(overtaken);
        }
        behavior.pendingDeliveryEntries().forEach(entry -> entries.add(entry.withTraceContext(trace)));
        if (!behavior.pendingDeliveryEntries().isEmpty()) {
            requireReminderLimit(entries);
            checkOutboxCapacity(entries, nowMillis);
        }
        applyEvents.run();
        List<StoredReply> answered = List.of();
        BehaviorOutput reply = storedReplyRequestType() == null ? null : behavior.computeReplyBeforeWrite();
        // A deferred reply is stored with a later write. It then replaces the start mark, if there is one.
        boolean isDeferred = reply instanceof BehaviorOutput.DeferReply deferral && !deferral.isMarked();
        if (reply != null && !isDeferred && currentInput instanceof IdempotentRequest idempotent) {
            EncodedReply answer = toStoredReply(idempotent.key(), idempotent.request(), reply);
            answered = List.of(new StoredReply(
                    idempotent.key(),
                    WireNames.nameOf(idempotent.request()),
                    Math.max(nowMillis, clock.latestMillis()),
                    answer));
        } else if (reply != null && !isDeferred && currentInput instanceof KeyedMessage keyedMessage) {
            EncodedReply answer = toStoredReply(keyedMessage.key(), keyedMessage.request(), reply);
            entries.add(
                    0,
                    new HandledMessage(
                            keyedMessage.key().origin(), keyedMessage.key().number(), answer));
        } else if (isDeferred && currentInput instanceof KeyedMessage keyedMessage) {
            entries.add(0, HandledMessage.deferred(keyedMessage.key()));
        }
        if (deliveryState != null || !entries.isEmpty() || !answered.isEmpty()) {
            getOrCreateState().expireReplies(nowMillis);
            pendingChanges = getOrCreateState().prepareWrite(entries, answered, nowMillis * MICROS_PER_MILLI);
        }
        return pendingChanges;
    }

    /** Adds deferred replies, and the records of the messages that have one, to the prepared write. */
    public void addToPendingWrite(List<StoredReply> replies, List<DeliveryEntry> messages) {
        // The current request's reply comes last, so that it is evicted last.
        List<StoredReply> allReplies = new ArrayList<>(replies);
        allReplies.addAll(pendingChanges.replies());
        List<DeliveryEntry> allEntries = new ArrayList<>(pendingChanges.entries());
        allEntries.addAll(messages);
        StoredReplies stored = replies();
        pendingChanges =
                new DeliveryRecord(0, stored == null ? allReplies : stored.sortRenewedFirst(allReplies), allEntries);
    }

    /** Returns whether the prepared write has no room in the outbox. */
    public boolean overfillsOutbox() {
        return overfillsOutbox;
    }

    /** Returns the changes in the prepared write. */
    public DeliveryRecord pendingChanges() {
        return pendingChanges;
    }

    /**
     * Returns the entry that reschedules a repeating reminder or removes a one-time reminder. A repetition has no trace
     * context, because the trace would never end.
     */
    private static DeliveryEntry nextOccurrence(Reminder due, Instant now) {
        if (due.recurrence().isEmpty()) {
            return new ReminderRemoved(due.name());
        }
        Instant before = Instant.ofEpochMilli(due.dueMillis());
        Instant next = Recurrence.fromStoredText(due.recurrence()).nextAfter(before.isAfter(now) ? before : now);
        return due.repeatedAt(next.toEpochMilli());
    }

    private void checkOutboxCapacity(List<DeliveryEntry> entries, long nowMillis) {
        List<OutgoingMessage> messages = new ArrayList<>();
        for (DeliveryEntry entry : entries) {
            if (entry instanceof OutgoingMessage message) {
                messages.add(message);
            }
        }
        if (messages.size() > Outbox.MAX_MESSAGES) {
            throw new WriteAbortedException(new IllegalStateException("a write may send at most " + Outbox.MAX_MESSAGES
                    + " messages, not " + messages.size() + "; send the rest with later writes"));
        }
        Outbox outbox = outbox();
        // Handling a reply is what frees space in the outbox, so it never counts as overfilling it.
        if (outbox == null || messages.isEmpty() || currentInput instanceof Replies || outbox.hasRoomFor(messages)) {
            return;
        }
        overfillsOutbox = true;
        outbox.recordOverflow(nowMillis);
    }

    private void requireReminderLimit(List<DeliveryEntry> entries) {
        Reminders reminders = Objects.requireNonNullElseGet(reminders(), Reminders::new);
        int limit = Math.max(Reminders.MAX_REMINDERS, reminders.size());
        if (reminders.size() + entries.size() > limit && reminders.sizeAfter(entries) > limit) {
            throw new WriteAbortedException(new IllegalStateException("an entity may have at most "
                    + Reminders.MAX_REMINDERS + " reminders; use the same name for reminders that replace each other"));
        }
    }

    /** Adds the outcome of a finished process to its erasure, for the senders that have not come for it yet. */
    public void answerDeferredMessages(EntityBehavior behavior) {
        Inbox inbox = inbox();
        TaggedReplyHandler.Outcome outcome =
                inbox == null ? null : behavior.handlers().findOutcome();
        if (inbox == null || outcome == null) {
            return;
        }
        List<DeliveryEntry> answered = new ArrayList<>();
        for (OutboxMessageKey key : inbox.deferredMessages()) {
            if (!(currentInput instanceof KeyedMessage current
                    && current.key().origin().equals(key.origin()))) {
                answered.add(new HandledMessage(
                        key.origin(), key.number(), toStoredReply(key, outcome.request(), outcome.reply())));
            }
        }
        addToPendingWrite(List.of(), answered);
    }

    /** Returns whether an earlier release has stored that the current input must not erase the entity. */
    public boolean isOvertakenErasure() {
        return findOvertakenErasure() != null;
    }

    private @Nullable LegacyErasure findOvertakenErasure() {
        LegacyErasures legacy = deliveryState == null ? null : deliveryState.legacyErasures();
        if (legacy == null) {
            return null;
        }
        return currentInput instanceof KeyedMessage message
                ? legacy.findOvertaken(message.key())
                : currentInput instanceof Reminder due ? legacy.findOvertaken(due) : null;
    }

    /**
     * Returns what remains if the pending write erases the entity, which is empty if nothing is needed.
     *
     * @param usedUntilMillis the latest first attempt of a keyed request that has run without storing a reply, or 0
     */
    public DeliveryRecord tombstoneAfterPendingWrite(long usedUntilMillis) {
        DeliveryState next = stateAfterPendingWrite();
        if (usedUntilMillis > 0) {
            next.apply(new DeliveryRecord(usedUntilMillis + 1, List.of(), List.of()));
        }
        Outbox outbox = next.outbox();
        if (outbox != null
                && currentInput instanceof KeyedMessage own
                && own.key().origin().generation() == outbox.generationId()) {
            // The entity has sent this message to itself, so a copy would only activate it again.
            next.apply(new DeliveryRecord(
                    0,
                    List.of(),
                    List.of(
                            new MessageSettled(own.key().number()),
                            new DeliveryEntry.SenderEvicted(own.key().origin()))));
        }
        return next.isNeededAsTombstone() ? next.toTombstone() : DeliveryRecord.EMPTY;
    }

    private EncodedReply toStoredReply(DeliveryKey key, Class<?> request, BehaviorOutput output) {
        if (output instanceof BehaviorOutput.DeferReply) {
            return FailureCodec.startMark(key);
        }
        if (output instanceof BehaviorOutput.Reject reject) {
            return reject.toReply();
        }
        if (output instanceof BehaviorOutput.Reply reply) {
            return EncodedReply.success(protocol.encodeStoredReply(request, reply.value()));
        }
        if (output instanceof BehaviorOutput.Fail fail) {
            throw new WriteAbortedException(fail.cause());
        }
        throw new AssertionError("expected a reply, a rejection or a failure, was " + output);
    }

    /**
     * Returns the earliest time at which the messages and reminders in the pending write require the entity to be
     * active, or {@link WakeupSchedule#NEVER} if there are none.
     */
    public long pendingWriteWakeupMillis(long nowMillis) {
        long wakeMillis = WakeupSchedule.NEVER;
        for (DeliveryEntry entry : pendingChanges.entries()) {
            if (entry instanceof OutgoingMessage) {
                wakeMillis = Math.min(wakeMillis, nowMillis + OUTBOX_WAKEUP_MILLIS);
            } else if (entry instanceof Reminder reminder) {
                wakeMillis = Math.min(wakeMillis, reminder.dueMillis());
            }
        }
        return wakeMillis;
    }

    /**
     * Returns the earliest time at which the committed messages and reminders require the entity to be active, or
     * {@link WakeupSchedule#NEVER} if there are none.
     */
    public long nextWakeupMillis(long nowMillis, long nowNanos) {
        Reminders reminders = reminders();
        Outbox outbox = outbox();
        long wakeMillis = reminders == null ? WakeupSchedule.NEVER : reminders.nextAttemptMillis();
        if (outbox == null || outbox.size() == 0) {
            return wakeMillis;
        }
        long backoffNanos = outbox.nanosUntilNextRetry(nowNanos);
        long backoffMillis = backoffNanos == Long.MAX_VALUE
                ? 0
                : Duration.ofNanos(backoffNanos).toMillis();
        return Math.min(wakeMillis, nowMillis + OUTBOX_WAKEUP_MILLIS + backoffMillis);
    }

    /** Applies the changes from {@link #prepareWrite} after the write has committed. */
    public void onWriteCommitted() {
        if (!pendingChanges.isEmpty()) {
            getOrCreateState().onWriteStored(pendingChanges);
            pendingChanges = DeliveryRecord.EMPTY;
        }
    }

    /** Applies delivery state that was read from the store. */
    public void restore(DeliveryRecord stored) {
        if (!stored.isEmpty()) {
            getOrCreateState().apply(stored);
        }
    }

    /**
     * Records that an earlier entity with this ID was erased. A message sent before now may already have been handled
     * by that entity, so its sender must confirm it before it is handled.
     */
    public void startNewGeneration(Instant now) {
        long micros = now.plus(MAX_CLOCK_SKEW).toEpochMilli() * MICROS_PER_MILLI;
        restore(new DeliveryRecord(0, List.of(), List.of(new EvictionWatermark(micros))));
    }

    /** See {@link DeliveryState#endPipeEpoch}. */
    public void endPipeEpoch() {
        getOrCreateState().endPipeEpoch();
    }

    private DeliveryState getOrCreateState() {
        if (deliveryState == null) {
            deliveryState = new DeliveryState(retention, seed, clock);
        }
        return deliveryState;
    }

    /** Returns the outbox, or null if the entity has never had an outgoing message. */
    public @Nullable Outbox outbox() {
        return deliveryState == null ? null : deliveryState.outbox();
    }

    /** Returns the record of handled incoming messages, or null if there has never been one. */
    public @Nullable Inbox inbox() {
        return deliveryState == null ? null : deliveryState.inbox();
    }

    /** Returns the stored reminders, or null if the entity has never had any. */
    public @Nullable Reminders reminders() {
        return deliveryState == null ? null : deliveryState.reminders();
    }

    /** Returns the delivery progress and backoff to hand to the next instance, or null if there is none. */
    public @Nullable RetryState retryState() {
        RetryState state = deliveryState == null ? null : deliveryState.retryState();
        return state == null || state.isEmpty() ? null : state;
    }

    /** Applies the retry state of the previous instance, after recovery. */
    public void restoreRetryState(@Nullable RetryState previous) {
        if (deliveryState != null && previous != null) {
            deliveryState.restoreRetryState(previous);
        }
    }

    /** Returns the number of entries that a snapshot of the delivery state would contain. */
    public int size() {
        return deliveryState == null ? 0 : deliveryState.entryCount();
    }

    /** Returns the whole committed delivery state, to be stored with a state or a snapshot. */
    public DeliveryRecord snapshot() {
        return deliveryState == null ? DeliveryRecord.EMPTY : deliveryState.toFullRecord();
    }

    /** Returns the whole delivery state as it will be after the pending write commits. */
    public DeliveryRecord snapshotAfterPendingWrite() {
        return pendingChanges.isEmpty() ? snapshot() : stateAfterPendingWrite().toFullRecord();
    }

    private DeliveryState stateAfterPendingWrite() {
        DeliveryState next = new DeliveryState(retention, seed, clock);
        next.apply(snapshot());
        next.apply(pendingChanges);
        return next;
    }
}
