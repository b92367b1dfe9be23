package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.entities.delivery.DeliveryEntry.Generation;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.MessageSettled;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import dev.muster.entities.delivery.DeliveryEntry.SenderEvicted;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.membership.threads.ClockRange;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.Pure;
import dev.muster.sharding.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The reliable-delivery state that an entity stores alongside its own state: stored replies to idempotent requests, the
 * outbox, the inbox and reminders. Each part is allocated on first use. Applying the stored {@link DeliveryRecord}s in
 * order rebuilds the same state.
 *
 * <p>Not thread safe; the entity's instance owns it.
 */
@Pure
public final class DeliveryState {

    /** An epoch is random, because a count would start over after an erasure. It is stored with at most 18 digits. */
    private static final long PIPE_EPOCH_BOUND = 1L << 56;

    private final ReplyRetention retention;
    private final ClockRange clock;
    private final long seed;
    private final int maxSenders;
    private @Nullable StoredReplies replies;
    private @Nullable Outbox outbox;
    private @Nullable Inbox inbox;
    private @Nullable Reminders reminders;
    private @Nullable LegacyErasures legacyErasures;
    private RequestContext processContext = RequestContext.empty();

    /** The extensions that a newer release has stored, the latest for each tag. */
    private Extensions skipped = Extensions.NONE;

    private long pipeEpoch;
    private long otherPipeEpoch;
    private boolean needsNewPipeEpoch;

    /**
     * Creates an empty state.
     *
     * @param seed a value that differs between instances of the entity, used for the outbox's generation id and the
     *     inbox's challenge tokens
     */
    public DeliveryState(ReplyRetention retention, long seed, ClockRange clock) {
        this(retention, seed, retention.maxInboxSenders(), clock);
    }

    /** Creates an empty state that trusts the times in its records. */
    public DeliveryState(ReplyRetention retention, long seed) {
        this(retention, seed, ClockRange.UNLIMITED);
    }

    DeliveryState(ReplyRetention retention, long seed, int maxSenders, ClockRange clock) {
        this.clock = clock;
        this.retention = retention;
        this.seed = seed;
        this.maxSenders = maxSenders;
    }

    /** Applies a stored record. Records must be applied in the order in which they were written. */
    public void apply(DeliveryRecord deliveryRecord) {

        skipped = skipped.withAll(deliveryRecord.skipped());
        RepliesArchived archive = null;
        for (DeliveryEntry entry : deliveryRecord.entries()) {
            if (entry instanceof RepliesArchived archived) {
                archive = archived;
            } else {
                applyEntry(entry);
            }
        }
        if (archive != null
                || deliveryRecord.evictedBeforeMillis() != 0
                || !deliveryRecord.replies().isEmpty()) {
            replies = replies == null ? new StoredReplies(retention, clock) : replies;
            replies.apply(deliveryRecord, archive);
        }
    }

    private void applyEntry(DeliveryEntry entry) {
        if (entry instanceof Generation
                || entry instanceof OutgoingMessage
                || entry instanceof MessageSettled
                || entry instanceof DeliveryEntry.MessagesOrphaned) {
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
        } else if (entry instanceof DeliveryEntry.LegacyErasure erasure) {
            legacyErasures = legacyErasures == null ? new LegacyErasures() : legacyErasures;
            legacyErasures.apply(erasure);
        } else if (entry instanceof DeliveryEntry.ProcessContext) {
            processContext = entry.context();
        } else if (entry instanceof DeliveryEntry.PipeEpoch epoch) {
            otherPipeEpoch = needsNewPipeEpoch ? pipeEpoch : epoch.number();
            pipeEpoch = epoch.number();
            needsNewPipeEpoch = false;
        } else {
            throw new AssertionError("unhandled " + entry);
        }
    }

    /** Returns the stored reply for an idempotency key, or null if there is none or it has been evicted. */
    public @Nullable StoredReply findStoredReply(IdempotencyKey key) {
        return replies == null ? null : replies.find(key);
    }

    /** See {@link StoredReplies#mayHaveForgotten}. */
    public boolean mayHaveForgotten(IdempotencyKey key) {
        return replies != null && replies.mayHaveForgotten(key);
    }

    /**
     * Returns what has to stay of the idempotency keys when the entity is erased: their marks, and the archive's index. The
     * record is to be applied to a state without replies. It has no key, reply or fingerprint, and cannot decrypt any.
     */
    public DeliveryRecord keysAfterErasure() {
        return repliesOrEmpty().toErasedRecord();
    }

    /** Returns the time from which nothing of {@link #keysAfterErasure} is needed, or 0 if that is empty. */
    public long keysExpireAtMillis() {
        return repliesOrEmpty().marksExpireAtMillis();
    }

    private StoredReplies repliesOrEmpty() {
        return replies == null ? new StoredReplies(retention, clock) : replies;
    }

    /** Returns the stored replies, or null if the entity has never had one. */
    public @Nullable StoredReplies replies() {
        return replies;
    }

    /**
     * Returns the reply for another entity's message if it is, or may be, a duplicate. Returns null if the message is
     * new and must be handled.
     */
    public @Nullable EncodedReply findReplyIfDuplicate(OutboxMessageKey key) {
        return inbox == null ? null : inbox.findReplyIfDuplicate(key);
    }

    /** Returns whether one of this entity's outbox messages will never be sent again. */
    public boolean isMessageSettled(SettlementQueryKey key) {
        return outbox == null || outbox.isSettled(key.generation(), key.number());
    }

    /**
     * Returns what remains if the entity is erased now: its unsettled messages, its inbox, and the marks of its keys. The
     * record is empty if it has none of these.
     */
    public DeliveryRecord toTombstone() {
        DeliveryRecord keys = keysAfterErasure();
        List<DeliveryEntry> entries = new ArrayList<>(keys.entries());
        if (outbox != null) {
            entries.addAll(outbox.entriesAfterErasure());
        }
        if (inbox != null) {
            entries.addAll(inbox.entriesAfterErasure());
        }
        if (legacyErasures != null) {
            entries.addAll(legacyErasures.entriesFor(outbox, false));
        }
        return new DeliveryRecord(keys.evictedBeforeMillis(), List.of(), entries);
    }

    /** Returns whether a message from or to this entity may still be resent. */
    public boolean hasMessages() {
        return (outbox != null && outbox.size() > 0) || (inbox != null && inbox.senderCount() > 0);
    }

    /** Returns whether an erased entity needs anything of this state. */
    public boolean isNeededAsTombstone() {
        return hasMessages() || keysExpireAtMillis() > clock.earliestMillis();
    }

    /** Forgets what a stored tombstone has left out, so that a new entity's first write stores it anew. */
    public void onTombstoneStored(DeliveryRecord tombstone) {
        outbox = outbox == null || outbox.size() == 0 ? null : outbox;
        replies = tombstone.isEmpty() ? null : replies;
        needsNewPipeEpoch = pipeEpoch != 0;
    }

    /** Returns the stored {@link DeliveryEntry.PipeEpoch}, or 0. */
    public long pipeEpoch() {
        return pipeEpoch;
    }

    /** Returns the epoch on the other side of the write that changes it, or {@link #pipeEpoch} if there is no such write. */
    public long otherPipeEpoch() {
        return otherPipeEpoch;
    }

    /** Makes the next write store a new {@link DeliveryEntry.PipeEpoch}. */
    public void endPipeEpoch() {
        needsNewPipeEpoch = true;
    }

    /** Returns the context in which a process was started. */
    public RequestContext processContext() {
        return processContext;
    }

    /** Returns the outbox, or null if the entity has never sent a message. */
    public @Nullable Outbox outbox() {
        return outbox;
    }

    /** Returns the inbox, or null if the entity has never handled another entity's outbox message. */
    public @Nullable Inbox inbox() {
        return inbox;
    }

    /** Returns null unless an earlier release has stored one. */
    public @Nullable LegacyErasures legacyErasures() {
        return legacyErasures;
    }

    /** Returns the reminders, or null if the entity has never set one. */
    public @Nullable Reminders reminders() {
        return reminders;
    }

    /**
     * Builds the record for the entity's next write. It contains the handler's new entries and replies, plus the outbox
     * settlements, inbox evictions and archived replies since the last write.
     *
     * @param newEntries the entries that the handler produced; this method assigns numbers to their outgoing messages
     */
    public DeliveryRecord prepareWrite(List<DeliveryEntry> newEntries, List<StoredReply> newReplies, long nowMicros) {
        List<DeliveryEntry> entries = new ArrayList<>();
        if (outbox != null) {
            entries.addAll(outbox.unstoredSettlements());
        }
        if (inbox != null) {
            entries.addAll(inbox.unstoredEvictions());
        }

        if (needsNewPipeEpoch) {
            otherPipeEpoch = 1 + Math.floorMod(seed, PIPE_EPOCH_BOUND);
            entries.add(new DeliveryEntry.PipeEpoch(otherPipeEpoch));
        }
        RepliesArchived archive = replies == null ? null : replies.proposal();
        if (archive != null) {
            entries.add(archive);
        }
        long lastNumber = outbox == null ? 0 : outbox.lastMessageNumber();
        for (DeliveryEntry entry : newEntries) {
            if (entry instanceof OutgoingMessage message) {
                if (lastNumber == 0 && (outbox == null || outbox.generationId() == 0)) {
                    entries.add(new Generation(seed, 0));
                }
                lastNumber = Math.max(lastNumber + 1, nowMicros);
                entries.add(message.withNumber(lastNumber));
            } else {
                entries.add(entry);
            }
        }
        return new DeliveryRecord(0, replies == null ? newReplies : replies.withRenewed(newReplies), entries);
    }

    /** Drops the replies whose retention time has passed. */
    public void expireReplies(long nowMillis) {
        if (replies != null) {
            replies.removeExpired(nowMillis);
        }
        if (inbox != null) {
            inbox.expireRepliesBefore((Math.min(nowMillis, clock.earliestMillis())
                            - retention.maxAge().toMillis())
                    * 1000);
        }
    }

    /** Returns the unstored state to hand over to the next instance of the entity on this node. */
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

    /** Applies a record from {@link #prepareWrite} after it has been stored. */
    public void onWriteStored(DeliveryRecord deliveryRecord) {
        apply(deliveryRecord);
        if (inbox != null) {
            inbox.onEvictionsStored((int) deliveryRecord.entries().stream()
                    .filter(SenderEvicted.class::isInstance)
                    .count());
        }
    }

    /** Returns a record of the whole state, for a snapshot or a durable state. */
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
        if (legacyErasures != null) {
            entries.addAll(legacyErasures.entriesFor(outbox, true));
        }
        if (pipeEpoch != 0) {
            entries.add(new DeliveryEntry.PipeEpoch(pipeEpoch));
        }
        if (!processContext.isEmpty()) {
            entries.add(new DeliveryEntry.ProcessContext(processContext));
        }
        return (replies == null ? new DeliveryRecord(0, List.of(), entries) : replies.toFullRecord(entries))
                .withExtensions(skipped);
    }

    /** Returns the approximate number of replies and entries in {@link #toFullRecord}. */
    public int entryCount() {
        return (replies == null ? 0 : replies.size())
                + (outbox == null ? 0 : outbox.size())
                + (inbox == null ? 0 : inbox.senderCount())
                + (reminders == null ? 0 : reminders.size());
    }
}
