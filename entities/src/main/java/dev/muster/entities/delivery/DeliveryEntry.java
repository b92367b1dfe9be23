package dev.muster.entities.delivery;

import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.membership.wire.Extensions;
import dev.muster.sharding.RequestContext;
import org.jspecify.annotations.Nullable;

/** One stored change to an entity's outbox, inbox, reminders or archive of replies. */
public sealed interface DeliveryEntry {
    /**
     * Returns a copy with the given {@link TraceContext} if this entry leads to a request, and otherwise this entry.
     */
    default DeliveryEntry withTraceContext(String traceContext) {
        return this;
    }

    /** Returns the context that is stored with this entry. */
    default RequestContext context() {
        return RequestContext.empty();
    }

    /** Returns a copy with a request context if this kind of entry has one, and otherwise this entry. */
    default DeliveryEntry withContext(RequestContext newContext) {
        return this;
    }

    /** Returns a copy with the extensions of a newer release if this kind of entry has any, and otherwise this entry. */
    default DeliveryEntry withSkipped(Extensions extensions) {
        return this;
    }

    /** The context of the request that started a process, in which all its steps run. */
    record ProcessContext(RequestContext context) implements DeliveryEntry {}

    /**
     * Identifies the entity's current generation, which lasts until an erasure has left no message. Receivers deduplicate messages per
     * generation.
     *
     * @param id distinguishes this generation from earlier ones with the same entity id
     * @param lastMessageNumber the highest message number used in this generation
     */
    record Generation(long id, long lastMessageNumber) implements DeliveryEntry {}

    /**
     * An outbox message, which is resent until the receiver replies, or a call, which is repeated until its service does.
     *
     * @param number higher than that of every earlier message; approximately the time in microseconds
     * @param to the receiver; for a call, the entity itself, whose protocol has the record
     * @param tag a label by which the sending entity recognizes the message; may be empty
     * @param trace the message's {@link TraceContext}
     * @param skipped the extensions that a newer release has stored with the message
     */
    record OutgoingMessage(
            long number,
            EntityName to,
            EncodedValue message,
            String tag,
            boolean isCall,
            String trace,
            RequestContext context,
            Extensions skipped)
            implements DeliveryEntry {
        /** Creates a message without a trace or a request context. */
        public OutgoingMessage(long number, EntityName to, EncodedValue message, String tag) {
            this(number, to, message, tag, false, TraceContext.NONE, RequestContext.empty(), Extensions.NONE);
        }

        public static OutgoingMessage call(EntityName self, EncodedValue call) {
            return new OutgoingMessage(0, self, call, "").asCall();
        }

        OutgoingMessage asCall() {
            return new OutgoingMessage(number, to, message, tag, true, trace, context, skipped);
        }

        OutgoingMessage withNumber(long newNumber) {
            return new OutgoingMessage(newNumber, to, message, tag, isCall, trace, context, skipped);
        }

        /** Returns what the messages have in common that are delivered one at a time. A call waits for no other. */
        Object queueId() {
            return isCall ? number : to;
        }

        /** Returns the receiver, for logs and errors. */
        public String describeReceiver() {
            return isCall ? "a service" : to.toString();
        }

        @Override
        public OutgoingMessage withTraceContext(String traceContext) {
            return new OutgoingMessage(number, to, message, tag, isCall, traceContext, context, skipped);
        }

        @Override
        public OutgoingMessage withContext(RequestContext newContext) {
            return new OutgoingMessage(number, to, message, tag, isCall, trace, newContext, skipped);
        }

        @Override
        public OutgoingMessage withSkipped(Extensions extensions) {
            return new OutgoingMessage(number, to, message, tag, isCall, trace, context, extensions);
        }
    }

    /** Removes a message from the outbox, because its reply has arrived and the effects of that reply are stored. */
    record MessageSettled(long number) implements DeliveryEntry {}

    /** The outbox messages up to this number are those of an erased entity, so no handler gets their replies. */
    record MessagesOrphaned(long lastNumber) implements DeliveryEntry {}

    /**
     * Records in the inbox that a message was handled, which implies that all earlier messages from the same sender
     * were too.
     */
    record HandledMessage(OutboxMessageKey.Origin origin, long number, EncodedReply answer) implements DeliveryEntry {
        /**
         * Returns the record of a message that has taken effect but has no reply yet. A copy reaches the handler again.
         */
        public static HandledMessage deferred(OutboxMessageKey key) {
            return new HandledMessage(
                    key.origin(), key.number(), EncodedReply.failure(ReplyStatus.NOT_YET, "the reply is deferred"));
        }

        public boolean isDeferred() {
            return answer.status() == ReplyStatus.NOT_YET;
        }
    }

    /** Removes a sender from the inbox, because it has confirmed that it will not resend its last message. */
    record SenderEvicted(OutboxMessageKey.Origin origin) implements DeliveryEntry {}

    /** The highest number of any message that was evicted from the inbox. */
    record EvictionWatermark(long number) implements DeliveryEntry {}

    /**
     * Schedules a request from the entity to itself, replacing any reminder with the same name.
     *
     * @param dueMillis the time at which it fires, in epoch milliseconds
     * @param recurrence the stored form of a {@link Recurrence}, or empty if the reminder fires only once
     * @param trace the reminder's {@link TraceContext}
     * @param skipped the extensions that a newer release has stored with the reminder
     */
    record Reminder(
            String name,
            long dueMillis,
            EncodedValue request,
            String recurrence,
            String trace,
            RequestContext context,
            Extensions skipped)
            implements DeliveryEntry {
        /** Creates a reminder without a trace or a request context. */
        public Reminder(String name, long dueMillis, EncodedValue request, String recurrence) {
            this(name, dueMillis, request, recurrence, TraceContext.NONE, RequestContext.empty(), Extensions.NONE);
        }

        @Override
        public Reminder withTraceContext(String traceContext) {
            return new Reminder(name, dueMillis, request, recurrence, traceContext, context, skipped);
        }

        @Override
        public Reminder withContext(RequestContext newContext) {
            return new Reminder(name, dueMillis, request, recurrence, trace, newContext, skipped);
        }

        @Override
        public Reminder withSkipped(Extensions extensions) {
            return new Reminder(name, dueMillis, request, recurrence, trace, context, extensions);
        }

        /** Returns a repetition, which has neither a trace nor a request context. */
        public Reminder repeatedAt(long nextMillis) {
            return new Reminder(
                    name, nextMillis, request, recurrence, TraceContext.NONE, RequestContext.empty(), skipped);
        }
    }

    /**
     * Records how far the entity's replies and marks have been archived; see {@link StoredReplies}.
     *
     * @param lostBeforeMillis an untimed key that was first tried before this time may have neither a reply nor a mark
     * @param head null if there is no archive
     * @param lastKey with {@code lastRepliedAtMillis}, identifies the newest reply that is archived; empty for none
     * @param lastMark the newest mark that has moved to the archive with this write, or 0
     * @param marks the marks that are not archived; only in a record of the whole state
     */
    record RepliesArchived(
            long lostBeforeMillis,
            @Nullable ArchiveHead head,
            String lastKey,
            long lastRepliedAtMillis,
            long lastMark,
            KeyMarks marks)
            implements DeliveryEntry {

        public RepliesArchived(
                long lostBeforeMillis, @Nullable ArchiveHead head, String lastKey, long lastRepliedAtMillis) {
            this(lostBeforeMillis, head, lastKey, lastRepliedAtMillis, 0, KeyMarks.NONE);
        }

        public RepliesArchived withLastMark(long mark) {
            return new RepliesArchived(lostBeforeMillis, head, lastKey, lastRepliedAtMillis, mark, marks);
        }

        RepliesArchived withMarks(KeyMarks all) {
            return new RepliesArchived(lostBeforeMillis, head, lastKey, lastRepliedAtMillis, lastMark, all);
        }

        public static RepliesArchived of(
                long lostBeforeMillis, @Nullable ArchiveHead head, @Nullable StoredReply last) {
            return last == null
                    ? new RepliesArchived(lostBeforeMillis, head, "", 0)
                    : new RepliesArchived(lostBeforeMillis, head, last.key().text(), last.repliedAtMillis());
        }
    }

    /** Makes the results of all earlier instances' pipes obsolete, because the entity was erased. */
    record PipeEpoch(long number) implements DeliveryEntry {}

    /**
     * One of the {@link LegacyErasures}.
     *
     * @param number that of a confirmed message, or the position of an overtaken input
     * @param inputId the hash of an overtaken input, or 0 to remove its mark
     */
    record LegacyErasure(boolean isConfirmed, long number, long inputId) implements DeliveryEntry {
        static LegacyErasure confirmed(long messageNumber) {
            return new LegacyErasure(true, messageNumber, 0);
        }

        static LegacyErasure overtaken(long position, long inputId) {
            return new LegacyErasure(false, position, inputId);
        }
    }

    /** Removes a reminder that has fired for the last time or was canceled. */
    record ReminderRemoved(String name) implements DeliveryEntry {}
}
