package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.sharding.delivery.DeliveryEntry.Generation;
import dev.muster.sharding.delivery.DeliveryEntry.HandledMessage;
import dev.muster.sharding.delivery.DeliveryEntry.MessageSettled;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.sharding.delivery.DeliveryEntry.SenderEvicted;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.IdempotencyKey;
import dev.muster.sharding.request.OutboxMessageKey;
import dev.muster.sharding.request.SettlementQueryKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What one entity remembers beside its state, and stores with it: its answers to callers, the messages that it has still to send, those that it has
 * handled, and what it wants to be reminded of. Each part takes no memory until it is needed. What is stored, in its order, makes the same ledger again.
 *
 * <p>Not thread safe: the entity's instance owns it.
 */
@Pure
public final class DeliveryState {
    private final ReplyRetention retention;
    private final long seed;
    private final int maxSenders;
    private @Nullable StoredReplies replies;
    private @Nullable Outbox outbox;
    private @Nullable Inbox inbox;
    private @Nullable Reminders reminders;

    /**
     * An empty one.
     *
     * @param seed differs from that of each other instance of the entity
     */
    public DeliveryState(ReplyRetention retention, long seed) {
        this(retention, seed, retention.maxInboxSenders());
    }

    DeliveryState(ReplyRetention retention, long seed, int maxSenders) {
        this.retention = retention;
        this.seed = seed;
        this.maxSenders = maxSenders;
    }

    /** Takes what is stored, in the order in which it was. */
    public void apply(DeliveryRecord deliveryRecord) {
        if (deliveryRecord.evictedBeforeMillis() != 0
                || !deliveryRecord.replies().isEmpty()) {
            StoredReplies current = replies == null ? new StoredReplies(retention) : replies;
            current.raiseEvictionWatermark(deliveryRecord.evictedBeforeMillis());
            deliveryRecord.replies().forEach(current::add);
            replies = current;
        }
        deliveryRecord.entries().forEach(this::applyEntry);
    }

    private void applyEntry(DeliveryEntry entry) {
        if (entry instanceof Generation || entry instanceof OutgoingMessage || entry instanceof MessageSettled) {
            outbox = outbox == null ? new Outbox(retention.maxOutboxMessages()) : outbox;
            outbox.apply(entry);
        } else if (entry instanceof HandledMessage
                || entry instanceof SenderEvicted
                || entry instanceof EvictionWatermark) {
            inbox = inbox == null ? new Inbox(maxSenders, seed) : inbox;
            inbox.apply(entry);
        } else if (entry instanceof Reminder || entry instanceof ReminderRemoved) {
            reminders = reminders == null ? new Reminders() : reminders;
            reminders.apply(entry);
        } else {
            throw new AssertionError("unhandled " + entry);
        }
    }

    /** The answer to the request with a key; null if there is none, or none any more. */
    public @Nullable StoredReply findStoredReply(IdempotencyKey key) {
        return replies == null ? null : replies.find(key);
    }

    /** Whether the answer to a request that is not there may have been forgotten. */
    public boolean mayHaveEvictedReply(IdempotencyKey key) {
        return replies != null && replies.mayHaveEvicted(key);
    }

    /** What a message of another entity is answered that is not to be handled now; null if it is. */
    public @Nullable EncodedReply findReplyIfDuplicate(OutboxMessageKey key) {
        return inbox == null ? null : inbox.findReplyIfDuplicate(key);
    }

    /** Whether one of its messages will never be sent again. */
    public boolean isMessageSettled(SettlementQueryKey key) {
        return outbox == null || outbox.isSettled(key.generation(), key.number());
    }

    /** Why the entity cannot be erased yet, as a clause; null if it can be. */
    public @Nullable String checkErasureBlocker() {
        return checkErasureBlocker(0);
    }

    /** As {@link #checkErasureBlocker()}, but does not count the outgoing message that is being handled. */
    public @Nullable String checkErasureBlocker(long handledNumber) {
        int unanswered = outbox == null ? 0 : outbox.unansweredCountExcept(handledNumber);
        if (unanswered > 0) {
            return "its outbox has " + unanswered + " unanswered messages";
        }
        return inbox == null || inbox.startDrainingAndCheckEmpty()
                ? null
                : "its inbox has messages from " + inbox.senderCount() + " senders that may still resend them";
    }

    /** The messages that it has still to send; null if it never had one. */
    public @Nullable Outbox outbox() {
        return outbox;
    }

    /** Those that it has handled; null if it never had one. */
    public @Nullable Inbox inbox() {
        return inbox;
    }

    /** What it wants to be reminded of; null if it never wanted anything. */
    public @Nullable Reminders reminders() {
        return reminders;
    }

    /**
     * What is to be stored when the entity writes: what its code wants, and what has become of messages since.
     *
     * @param newEntries messages have no number yet
     */
    public DeliveryRecord prepareWrite(List<DeliveryEntry> newEntries, List<StoredReply> newReplies, long nowMicros) {
        List<DeliveryEntry> entries = new ArrayList<>();
        if (outbox != null) {
            entries.addAll(outbox.unstoredSettlements());
        }
        if (inbox != null) {
            entries.addAll(inbox.unstoredEvictions());
        }
        long lastNumber = outbox == null ? 0 : outbox.lastMessageNumber();
        for (DeliveryEntry entry : newEntries) {
            if (entry instanceof OutgoingMessage message) {
                if (lastNumber == 0 && (outbox == null || outbox.generationId() == 0)) {
                    entries.add(new Generation(seed, 0));
                }
                lastNumber = Math.max(lastNumber + 1, nowMicros);
                entries.add(new OutgoingMessage(
                        lastNumber, message.to(), message.message(), message.tag(), message.trace()));
            } else {
                entries.add(entry);
            }
        }
        return new DeliveryRecord(0, newReplies, entries);
    }

    /** Drops the replies whose retention time has passed. */
    public void expireReplies(long nowMillis) {
        if (replies != null) {
            replies.removeExpired(nowMillis);
        }
        if (inbox != null) {
            inbox.expireRepliesBefore((nowMillis - retention.maxAge().toMillis()) * 1000);
        }
    }

    /** Returns what the next instance of the entity needs beyond the stored entries. */
    public RetryState retryState() {
        return new RetryState(
                outbox == null ? List.of() : outbox.repliedMessageNumbers(),
                outbox == null ? List.of() : outbox.failedMessages(),
                reminders == null ? Map.of() : reminders.postponedAttemptTimes());
    }

    /** Applies the retry state of the previous instance, after recovery. */
    public void restoreRetryState(RetryState previous) {
        if (outbox != null) {
            outbox.restoreRetryState(previous);
        }
        if (reminders != null) {
            previous.postponedReminders().forEach(reminders::postponeUntil);
        }
    }

    /** What {@link #prepareWrite} has returned is stored. */
    public void onWriteStored(DeliveryRecord deliveryRecord) {
        apply(deliveryRecord);
        if (inbox != null) {
            inbox.onEvictionsStored((int) deliveryRecord.entries().stream()
                    .filter(SenderEvicted.class::isInstance)
                    .count());
        }
    }

    /** All that is to be stored with the state. */
    public DeliveryRecord toFullRecord() {
        List<DeliveryEntry> entries = new ArrayList<>();
        if (outbox != null) {
            entries.addAll(outbox.allEntries());
        }
        if (inbox != null) {
            entries.addAll(inbox.allEntries());
        }
        if (reminders != null) {
            entries.addAll(reminders.all());
        }
        return replies == null
                ? new DeliveryRecord(0, List.of(), entries)
                : new DeliveryRecord(replies.evictedBeforeMillis(), replies.allReplies(), entries);
    }

    /** About how many entries {@link #toFullRecord} has. */
    public int entryCount() {
        return (replies == null ? 0 : replies.size())
                + (outbox == null ? 0 : outbox.size())
                + (inbox == null ? 0 : inbox.senderCount())
                + (reminders == null ? 0 : reminders.size());
    }
}
