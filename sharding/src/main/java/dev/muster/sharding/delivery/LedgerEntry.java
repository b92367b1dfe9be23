package dev.muster.sharding.delivery;

import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.SendKey;

/** What an entity remembers from a write on, beside its state and its answers to callers; or need not remember any more. */
public sealed interface LedgerEntry {
    /** The same with a {@link TraceContext}, if it leads to a request. */
    default LedgerEntry tracedAs(String context) {
        return this;
    }

    /**
     * Under what its messages are known.
     *
     * @param life tells it from an entity that had its id before
     * @param last the highest number that a message had
     */
    record Life(long life, long last) implements LedgerEntry {}

    /**
     * It sends a message, until that is answered.
     *
     * @param number above that of each message before; about the time in microseconds
     * @param tag what the entity's own code knows it by; may be empty
     * @param trace its {@link TraceContext}
     */
    record Outgoing(long number, EntityName to, Encoded message, String tag, String trace) implements LedgerEntry {
        /** One that is in no trace. */
        public Outgoing(long number, EntityName to, Encoded message, String tag) {
            this(number, to, message, tag, TraceContext.NONE);
        }

        @Override
        public Outgoing tracedAs(String context) {
            return new Outgoing(number, to, message, tag, context);
        }
    }

    /** A message of its own was answered, and what that leads to is stored. */
    record Settled(long number) implements LedgerEntry {}

    /** It has handled a message of another entity, and all that this one has sent it before. */
    record Incoming(SendKey.Origin origin, long number, Answer answer) implements LedgerEntry {}

    /** The sender of such messages will not send them again. */
    record Forgotten(SendKey.Origin origin) implements LedgerEntry {}

    /** Up to which number messages may have been forgotten. */
    record ForgottenTo(long number) implements LedgerEntry {}

    /**
     * It is to get a request of its own, in place of an earlier one with that name.
     *
     * @param dueMillis when
     * @param rule when again: a {@link Recurrence}; empty if never
     * @param trace its {@link TraceContext}
     */
    record Reminder(String name, long dueMillis, Encoded request, String rule, String trace) implements LedgerEntry {
        /** One that is in no trace. */
        public Reminder(String name, long dueMillis, Encoded request, String rule) {
            this(name, dueMillis, request, rule, TraceContext.NONE);
        }

        @Override
        public Reminder tracedAs(String context) {
            return new Reminder(name, dueMillis, request, rule, context);
        }
    }

    /** It has got its last request with that name, or wants none any more. */
    record Unneeded(String name) implements LedgerEntry {}
}
