package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.LedgerEntry.Forgotten;
import dev.muster.sharding.delivery.LedgerEntry.ForgottenTo;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Life;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.LedgerEntry.Settled;
import dev.muster.sharding.delivery.LedgerEntry.Unneeded;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.SettledKey;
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
public final class Ledger {
    private final Retention retention;
    private final long seed;
    private final int mostSenders;
    private @Nullable Answers answers;
    private @Nullable Outbox outbox;
    private @Nullable Inbox inbox;
    private @Nullable Reminders reminders;

    /**
     * An empty one.
     *
     * @param seed differs from that of each other instance of the entity
     */
    public Ledger(Retention retention, long seed) {
        this(retention, seed, retention.mostSenders());
    }

    Ledger(Retention retention, long seed, int mostSenders) {
        this.retention = retention;
        this.seed = seed;
        this.mostSenders = mostSenders;
    }

    /** Takes what is stored, in the order in which it was. */
    public void add(LedgerPart part) {
        if (part.forgottenBeforeMillis() != 0 || !part.answers().isEmpty()) {
            Answers present = answers == null ? new Answers(retention) : answers;
            present.forgottenBefore(part.forgottenBeforeMillis());
            part.answers().forEach(present::add);
            answers = present;
        }
        part.entries().forEach(this::add);
    }

    private void add(LedgerEntry entry) {
        if (entry instanceof Life || entry instanceof Outgoing || entry instanceof Settled) {
            outbox = outbox == null ? new Outbox(retention.mostMessages()) : outbox;
            outbox.add(entry);
        } else if (entry instanceof Incoming || entry instanceof Forgotten || entry instanceof ForgottenTo) {
            inbox = inbox == null ? new Inbox(mostSenders, seed) : inbox;
            inbox.add(entry);
        } else if (entry instanceof Reminder || entry instanceof Unneeded) {
            reminders = reminders == null ? new Reminders() : reminders;
            reminders.add(entry);
        } else {
            throw new AssertionError("unhandled " + entry);
        }
    }

    /** The answer to the request with a key; null if there is none, or none any more. */
    public @Nullable Answered find(RequestKey key) {
        return answers == null ? null : answers.find(key);
    }

    /** Whether the answer to a request that is not there may have been forgotten. */
    public boolean mayHaveForgotten(RequestKey key) {
        return answers != null && answers.mayHaveForgotten(key);
    }

    /** What a message of another entity is answered that is not to be handled now; null if it is. */
    public @Nullable Answer answerTo(SendKey key) {
        return inbox == null ? null : inbox.answerTo(key);
    }

    /** Whether one of its messages will never be sent again. */
    public boolean isSettled(SettledKey key) {
        return outbox == null || outbox.isSettled(key.life(), key.number());
    }

    /** Why the entity cannot be erased yet, as a clause; null if it can be. */
    public @Nullable String hindrance() {
        return hindrance(0);
    }

    /** As {@link #hindrance()}, but does not count the outgoing message that is being handled. */
    public @Nullable String hindrance(long handledNumber) {
        int unanswered = outbox == null ? 0 : outbox.unansweredExcept(handledNumber);
        if (unanswered > 0) {
            return "it has " + unanswered + " messages to others that are not answered yet";
        }
        return inbox == null || inbox.empties()
                ? null
                : "it has messages of " + inbox.size() + " others that may come again";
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
     * @param wanted messages have no number yet
     */
    public LedgerPart next(List<LedgerEntry> wanted, List<Answered> answered, long nowMicros) {
        List<LedgerEntry> entries = new ArrayList<>();
        if (outbox != null) {
            entries.addAll(outbox.settled());
        }
        if (inbox != null) {
            entries.addAll(inbox.forgotten());
        }
        long last = outbox == null ? 0 : outbox.last();
        for (LedgerEntry entry : wanted) {
            if (entry instanceof Outgoing message) {
                if (last == 0 && (outbox == null || outbox.life() == 0)) {
                    entries.add(new Life(seed, 0));
                }
                last = Math.max(last + 1, nowMicros);
                entries.add(new Outgoing(last, message.to(), message.message(), message.tag(), message.trace()));
            } else {
                entries.add(entry);
            }
        }
        return new LedgerPart(0, answered, entries);
    }

    /** Drops the replies whose retention time has passed. */
    public void expire(long nowMillis) {
        if (answers != null) {
            answers.expire(nowMillis);
        }
        if (inbox != null) {
            inbox.expireBefore((nowMillis - retention.longest().toMillis()) * 1000);
        }
    }

    /** Returns what the next instance of the entity needs beyond the stored entries. */
    public RetryState retryState() {
        return new RetryState(
                outbox == null ? List.of() : outbox.answeredNumbers(),
                outbox == null ? List.of() : outbox.failedMessages(),
                reminders == null ? Map.of() : reminders.postponed());
    }

    /** Applies the retry state of the previous instance, after recovery. */
    public void resume(RetryState previous) {
        if (outbox != null) {
            outbox.resume(previous);
        }
        if (reminders != null) {
            previous.postponedReminders().forEach(reminders::retryAt);
        }
    }

    /** What {@link #next} has returned is stored. */
    public void written(LedgerPart part) {
        add(part);
        if (inbox != null) {
            inbox.stored((int)
                    part.entries().stream().filter(Forgotten.class::isInstance).count());
        }
    }

    /** All that is to be stored with the state. */
    public LedgerPart all() {
        List<LedgerEntry> entries = new ArrayList<>();
        if (outbox != null) {
            entries.addAll(outbox.all());
        }
        if (inbox != null) {
            entries.addAll(inbox.all());
        }
        if (reminders != null) {
            entries.addAll(reminders.all());
        }
        return answers == null
                ? new LedgerPart(0, List.of(), entries)
                : new LedgerPart(answers.forgottenBeforeMillis(), answers.all(), entries);
    }

    /** About how many entries {@link #all} has. */
    public int size() {
        return (answers == null ? 0 : answers.size())
                + (outbox == null ? 0 : outbox.size())
                + (inbox == null ? 0 : inbox.size())
                + (reminders == null ? 0 : reminders.size());
    }
}
