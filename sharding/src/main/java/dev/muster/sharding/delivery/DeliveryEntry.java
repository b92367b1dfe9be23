package dev.muster.sharding.delivery;

import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.OutboxMessageKey;

/** What an entity remembers from a write on, beside its state and its answers to callers; or need not remember any more. */
public sealed interface DeliveryEntry {
    /** The same with a {@link TraceContext}, if it leads to a request. */
    default DeliveryEntry withTraceContext(String traceContext) {
        return this;
    }

    /**
     * Under what its messages are known.
     *
     * @param id tells it from an entity that had its id before
     * @param lastMessageNumber the highest number that a message had
     */
    record Generation(long id, long lastMessageNumber) implements DeliveryEntry {}

    /**
     * It sends a message, until that is answered.
     *
     * @param number above that of each message before; about the time in microseconds
     * @param tag what the entity's own code knows it by; may be empty
     * @param trace its {@link TraceContext}
     */
    record OutgoingMessage(long number, EntityName to, EncodedValue message, String tag, String trace)
            implements DeliveryEntry {
        /** One that is in no trace. */
        public OutgoingMessage(long number, EntityName to, EncodedValue message, String tag) {
            this(number, to, message, tag, TraceContext.NONE);
        }

        @Override
        public OutgoingMessage withTraceContext(String traceContext) {
            return new OutgoingMessage(number, to, message, tag, traceContext);
        }
    }

    /** A message of its own was answered, and what that leads to is stored. */
    record MessageSettled(long number) implements DeliveryEntry {}

    /** It has handled a message of another entity, and all that this one has sent it before. */
    record HandledMessage(OutboxMessageKey.Origin origin, long number, EncodedReply answer) implements DeliveryEntry {}

    /** The sender of such messages will not send them again. */
    record SenderEvicted(OutboxMessageKey.Origin origin) implements DeliveryEntry {}

    /** Up to which number messages may have been forgotten. */
    record EvictionWatermark(long number) implements DeliveryEntry {}

    /**
     * It is to get a request of its own, in place of an earlier one with that name.
     *
     * @param dueMillis when
     * @param recurrence when again: a {@link Recurrence}; empty if never
     * @param trace its {@link TraceContext}
     */
    record Reminder(String name, long dueMillis, EncodedValue request, String recurrence, String trace)
            implements DeliveryEntry {
        /** One that is in no trace. */
        public Reminder(String name, long dueMillis, EncodedValue request, String recurrence) {
            this(name, dueMillis, request, recurrence, TraceContext.NONE);
        }

        @Override
        public Reminder withTraceContext(String traceContext) {
            return new Reminder(name, dueMillis, request, recurrence, traceContext);
        }
    }

    /** It has got its last request with that name, or wants none any more. */
    record ReminderRemoved(String name) implements DeliveryEntry {}
}
