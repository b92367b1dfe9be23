package dev.muster.sharding.behavior;

import dev.muster.sharding.codec.ReleaseMismatchException;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.DeferredOutboxReply;
import dev.muster.sharding.delivery.DeliveryEntry;
import dev.muster.sharding.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.sharding.delivery.DeliveryEntry.HandledMessage;
import dev.muster.sharding.delivery.DeliveryEntry.MessageSettled;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.sharding.delivery.DeliveryRecord;
import dev.muster.sharding.delivery.DeliveryState;
import dev.muster.sharding.delivery.Inbox;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.delivery.Recurrence;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.delivery.ReplyRetention;
import dev.muster.sharding.delivery.RetryState;
import dev.muster.sharding.delivery.StoredReply;
import dev.muster.sharding.delivery.WakeupSchedule;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.IdempotencyKey;
import dev.muster.sharding.request.OutboxMessageKey;
import dev.muster.sharding.request.ReplyStatus;
import dev.muster.sharding.request.RequestDelivery;
import dev.muster.sharding.request.SettlementQueryKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link DeliveryState} of one entity, and sees to it that whatever has a key counts once: a request of a caller, a message of another entity, the
 * answer to a message, a reminder. What the entity stores because of it is stored together with the note that it is done. Not thread safe: the entity's
 * instance owns it.
 */
public final class DeliveryTracker {
    /** A caller's clock may be so far ahead of this node's. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

    /** An entity that owes a message is looked after at least so often, should its node end. */
    private static final long OUTBOX_WAKEUP_MILLIS = 10_000;

    private final TypeProtocol protocol;
    private final ReplyRetention retention;
    private final long seed;
    private @Nullable DeliveryState deliveryState;
    /** What has a key, and is at work: a {@link IdempotentRequest}, {@link KeyedMessage}, {@link Reminder}, {@link DeferredOutboxReply} or {@link OutgoingMessage}. */
    private @Nullable Object currentInput;

    /** What is being written. */
    private DeliveryRecord pendingChanges = DeliveryRecord.EMPTY;

    private record IdempotentRequest(IdempotencyKey key, Class<?> request) {}

    private record KeyedMessage(OutboxMessageKey key, Class<?> request) {}

    /** The code that makes an answer failed, so nothing may be written. */
    public static final class WriteAbortedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient Throwable failure;

        WriteAbortedException(Throwable failure) {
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
    public DeliveryTracker(TypeProtocol protocol, ReplyRetention retention, long seed) {
        this.protocol = protocol;
        this.retention = protocol.isDurable() ? retention.forDurableEntity() : retention;
        this.seed = seed;
    }

    /** Takes a request in hand. True if it needs no handler: it has a key, and is answered as it was before, or refused. */
    public boolean tryAnswerWithoutHandler(RequestDelivery delivery, Object request, long nowMillis) {
        currentInput = null;
        if (delivery.key() instanceof IdempotencyKey key) {
            return tryAnswerWithoutHandler(key, delivery, request, nowMillis);
        }
        if (delivery.key() instanceof OutboxMessageKey key) {
            EncodedReply answer = deliveryState == null ? null : deliveryState.findReplyIfDuplicate(key);
            if (answer == null) {
                currentInput = new KeyedMessage(key, request.getClass());
                return false;
            }
            delivery.replyTo().replyEncoded(answer);
            return true;
        }
        return false;
    }

    private boolean tryAnswerWithoutHandler(
            IdempotencyKey key, RequestDelivery delivery, Object request, long nowMillis) {
        StoredReply storedReply = deliveryState == null ? null : deliveryState.findStoredReply(key);
        if (storedReply != null && protocol.isSameRequest(storedReply.requestName(), request.getClass())) {
            delivery.replyTo().replyEncoded(storedReply.answer());
        } else if (storedReply != null) {
            reject(
                    delivery,
                    ReplyStatus.REJECTED,
                    "has already used the idempotency key [" + key.text() + "] for another request: "
                            + storedReply.requestName());
        } else if (key.firstTriedMillis() > nowMillis + MAX_CLOCK_SKEW.toMillis()) {
            reject(
                    delivery,
                    ReplyStatus.REJECTED,
                    "received the idempotency key [" + key.text()
                            + "] with a timestamp in the future: the clocks of the nodes differ by more than a minute");
        } else if (deliveryState != null && deliveryState.mayHaveEvictedReply(key)) {
            reject(
                    delivery,
                    ReplyStatus.FORGOTTEN,
                    "has discarded replies that are newer than the first attempt with the idempotency key ["
                            + key.text() + "], so it is not known whether this request has run");
        } else {
            currentInput = new IdempotentRequest(key, request.getClass());
            return false;
        }
        return true;
    }

    private static void reject(RequestDelivery delivery, ReplyStatus status, String reason) {
        delivery.replyTo().fail(status, delivery.label() + " " + reason);
    }

    /** Takes a reminder in hand that is due. */
    public void beginReminder(Reminder due) {
        currentInput = due;
    }

    /** Makes the next write store a reply whose handler has to wait. */
    public void beginDeferredReply(DeferredOutboxReply deferred) {
        currentInput = deferred;
    }

    /** Takes the answer to a message in hand. */
    public void beginReply(OutgoingMessage answered) {
        currentInput = answered;
    }

    /** Whatever is in hand is over, or is being written. */
    public void clearCurrentInput() {
        currentInput = null;
    }

    /** Whether what is in hand has a key, so that it must be stored that it is done. */
    public boolean hasCurrentInput() {
        return currentInput != null;
    }

    /** The class of the request being handled, if its reply is stored; otherwise null. */
    public @Nullable Class<?> storedReplyRequestType() {
        if (currentInput instanceof IdempotentRequest idempotent) {
            return idempotent.request();
        }
        return currentInput instanceof KeyedMessage keyedMessage ? keyedMessage.request() : null;
    }

    /** Whether one of the entity's messages will never be sent again. */
    public boolean isSettled(SettlementQueryKey key) {
        return deliveryState == null || deliveryState.isMessageSettled(key);
    }

    /**
     * Returns the ledger entries for the write that the behavior has begun. If the reply is stored, too, this runs the
     * reply function, but only after every check that could still prevent the write.
     *
     * @param supportsMessages whether all members can read more than answers
     * @param isFromCaller whether the request is an ask or a tell, which are subject to back-pressure
     * @param trace the trace context of the messages and reminders that the code wants
     * @throws WriteAbortedException when the reply function fails or the write exceeds a limit
     * @throws ReleaseMismatchException when a member could not read the entries
     * @throws WriteBlockedException when the outbox is full
     */
    public DeliveryRecord prepareWrite(
            EntityBehavior behavior, Instant now, boolean supportsMessages, boolean isFromCaller, String trace) {
        pendingChanges = DeliveryRecord.EMPTY;
        long nowMillis = now.toEpochMilli();
        List<DeliveryEntry> entries = new ArrayList<>();
        if (currentInput instanceof Reminder due) {
            entries.add(nextOccurrence(due, now));
        } else if (currentInput instanceof OutgoingMessage message) {
            entries.add(new MessageSettled(message.number()));
        } else if (currentInput instanceof DeferredOutboxReply deferred) {
            entries.add(new MessageSettled(deferred.message().number()));
            entries.add(deferred.toReminder(nowMillis));
        }
        behavior.pendingDeliveryEntries().forEach(entry -> entries.add(entry.withTraceContext(trace)));
        if (!supportsMessages && (!entries.isEmpty() || currentInput instanceof KeyedMessage)) {
            throw new ReleaseMismatchException(
                    "a member runs a release that does not support thenSend(...) and reminders");
        }
        if (!behavior.pendingDeliveryEntries().isEmpty()) {
            requireReminderLimit(entries);
            requireOutboxCapacity(entries, isFromCaller, nowMillis);
        }
        List<StoredReply> answered = List.of();
        if (currentInput instanceof IdempotentRequest idempotent) {
            EncodedReply answer = toStoredReply(idempotent.request(), behavior.computeReplyBeforeWrite());
            answered = List.of(
                    new StoredReply(idempotent.key(), WireNames.nameOf(idempotent.request()), nowMillis, answer));
        } else if (currentInput instanceof KeyedMessage keyedMessage) {
            EncodedReply answer = toStoredReply(keyedMessage.request(), behavior.computeReplyBeforeWrite());
            entries.add(
                    0,
                    new HandledMessage(
                            keyedMessage.key().origin(), keyedMessage.key().number(), answer));
        }
        if (deliveryState != null || !entries.isEmpty() || !answered.isEmpty()) {
            getOrCreateState().expireReplies(nowMillis);
            pendingChanges = supportsMessages
                    ? getOrCreateState().prepareWrite(entries, answered, TimeUnit.MILLISECONDS.toMicros(nowMillis))
                    : new DeliveryRecord(0, answered, List.of());
        }
        return pendingChanges;
    }

    /** What comes again does so outside the trace, which would never end otherwise. */
    private static DeliveryEntry nextOccurrence(Reminder due, Instant now) {
        if (due.recurrence().isEmpty()) {
            return new ReminderRemoved(due.name());
        }
        Instant before = Instant.ofEpochMilli(due.dueMillis());
        Instant next = Recurrence.fromStoredText(due.recurrence()).nextAfter(before.isAfter(now) ? before : now);
        return new Reminder(due.name(), next.toEpochMilli(), due.request(), due.recurrence());
    }

    private void requireOutboxCapacity(List<DeliveryEntry> entries, boolean isFromCaller, long nowMillis) {
        List<OutgoingMessage> messages = entries.stream()
                .filter(OutgoingMessage.class::isInstance)
                .map(OutgoingMessage.class::cast)
                .toList();
        if (messages.size() > Outbox.MAX_MESSAGES) {
            throw new WriteAbortedException(new IllegalStateException("a write may send at most " + Outbox.MAX_MESSAGES
                    + " messages, not " + messages.size() + "; send the rest with later writes"));
        }
        Outbox outbox = outbox();
        // A reply handler is what makes room, so it never waits.
        if (outbox == null
                || messages.isEmpty()
                || currentInput instanceof OutgoingMessage
                || outbox.hasRoomFor(messages)) {
            return;
        }
        if (isFromCaller || !outbox.acceptsOverflow(messages, nowMillis)) {
            throw new WriteBlockedException(
                    "its outbox has " + outbox.unansweredCount() + " unanswered messages",
                    false,
                    () -> outbox.hasRoomFor(messages));
        }
        outbox.recordOverflow(nowMillis);
    }

    private void requireReminderLimit(List<DeliveryEntry> entries) {
        Reminders reminders = Objects.requireNonNullElseGet(reminders(), Reminders::new);
        if (reminders.sizeAfter(entries) > Math.max(Reminders.MAX_REMINDERS, reminders.size())) {
            throw new WriteAbortedException(new IllegalStateException("an entity may have at most "
                    + Reminders.MAX_REMINDERS + " reminders; use the same name for reminders that replace each other"));
        }
    }

    /**
     * Checks that no stored message is in flight, other than the one being handled. An erased entity could neither send
     * its messages nor recognize duplicates.
     *
     * @throws WriteBlockedException if one is
     */
    public void requireErasable() {
        DeliveryState current = deliveryState;
        String obstacle = current == null ? null : current.checkErasureBlocker(currentOutboxNumber());
        if (current != null && obstacle != null) {
            throw new WriteBlockedException(obstacle, true, () -> current.checkErasureBlocker() == null);
        }
    }

    /** Returns whether the erasure that the current message asks for waits, through other entities, for itself. */
    public boolean isInErasureCycle() {
        Outbox outbox = outbox();
        return outbox != null && outbox.isInErasureCycle(currentOutboxNumber());
    }

    /** Returns the number of the entity's own message that is being handled, or whose reply is; 0 if there is none. */
    private long currentOutboxNumber() {
        Outbox outbox = outbox();
        if (currentInput instanceof KeyedMessage keyedMessage
                && outbox != null
                && keyedMessage.key().origin().generation() == outbox.generationId()) {
            return keyedMessage.key().number();
        }
        return currentInput instanceof OutgoingMessage message ? message.number() : 0;
    }

    private EncodedReply toStoredReply(Class<?> request, BehaviorOutput output) {
        if (output instanceof BehaviorOutput.Reject reject) {
            return EncodedReply.failure(ReplyStatus.REJECTED, reject.reason());
        }
        if (output instanceof BehaviorOutput.Reply reply) {
            return EncodedReply.success(protocol.encodeReply(request, reply.value()));
        }
        if (output instanceof BehaviorOutput.Fail fail) {
            throw new WriteAbortedException(fail.cause());
        }
        throw new AssertionError("expected a reply, a rejection or a failure, was " + output);
    }

    /** When the entity must come into memory for what is being written, should it leave; {@link WakeupSchedule#NEVER} if it need not. */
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

    /** The same for what is stored. */
    public long nextWakeupMillis(long nowMillis) {
        Reminders reminders = reminders();
        Outbox outbox = outbox();
        long wakeMillis = reminders == null ? WakeupSchedule.NEVER : reminders.nextAttemptMillis();
        if (outbox == null || outbox.size() == 0) {
            return wakeMillis;
        }
        long backoffNanos = outbox.nanosUntilNextRetry(System.nanoTime());
        long backoffMillis = backoffNanos == Long.MAX_VALUE ? 0 : TimeUnit.NANOSECONDS.toMillis(backoffNanos);
        return Math.min(wakeMillis, nowMillis + OUTBOX_WAKEUP_MILLIS + backoffMillis);
    }

    /** What was begun is written. */
    public void onWriteCommitted() {
        if (!pendingChanges.isEmpty()) {
            getOrCreateState().onWriteStored(pendingChanges);
            pendingChanges = DeliveryRecord.EMPTY;
        }
    }

    /** Takes what is stored. */
    public void restore(DeliveryRecord stored) {
        if (!stored.isEmpty()) {
            getOrCreateState().apply(stored);
        }
    }

    /** Another entity had this id, and was erased: what others have sent up to now may have been for that one, so they are asked again. */
    public void startNewGeneration(Instant now) {
        long micros = TimeUnit.MILLISECONDS.toMicros(now.plus(MAX_CLOCK_SKEW).toEpochMilli());
        restore(new DeliveryRecord(0, List.of(), List.of(new EvictionWatermark(micros))));
    }

    private DeliveryState getOrCreateState() {
        if (deliveryState == null) {
            deliveryState = new DeliveryState(retention, seed);
        }
        return deliveryState;
    }

    /** Forgets everything, as nothing of it is stored any more, or it is read anew. */
    public void clear() {
        deliveryState = null;
    }

    /** The messages that the entity has still to send; null if it never had one. */
    public @Nullable Outbox outbox() {
        return deliveryState == null ? null : deliveryState.outbox();
    }

    /** Those that it has handled; null if it never had one. */
    public @Nullable Inbox inbox() {
        return deliveryState == null ? null : deliveryState.inbox();
    }

    /** What it wants to be reminded of; null if it never wanted anything. */
    public @Nullable Reminders reminders() {
        return deliveryState == null ? null : deliveryState.reminders();
    }

    /** Returns the delivery progress and back-off to hand to the next instance, or null if there is none. */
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

    /** How much there is to be stored with a state. */
    public int size() {
        return deliveryState == null ? 0 : deliveryState.entryCount();
    }

    /** All that is to be stored with the state. */
    public DeliveryRecord snapshot() {
        return deliveryState == null ? DeliveryRecord.EMPTY : deliveryState.toFullRecord();
    }

    /** The same once what has been begun is written. */
    public DeliveryRecord snapshotAfterPendingWrite() {
        if (pendingChanges.isEmpty()) {
            return snapshot();
        }
        DeliveryState next = new DeliveryState(retention, seed);
        next.apply(snapshot());
        next.apply(pendingChanges);
        return next.toFullRecord();
    }
}
