package dev.muster.sharding.ledger;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One request: what its handler has to do, and what has become of it. Only its id travels through the cluster. */
final class LedgerEntry {
    /** How a request is sent. */
    enum Mode {
        TELL,
        ASK,
        KEYED_ASK,
        AWAIT,
        /** A keyed ask under the key of another request, which has been answered. */
        REUSED_KEY,
        OUTBOX_MESSAGE,
        /** A stored call to a service, whose reply the caller then handles. */
        CALL,
        PIPE_RESULT
    }

    /** What its handler does. Unless noted, the effect is an account's event, or a change in a session's memory. */
    enum Work {
        PLAIN,
        /** A request and an event that only the new release knows. */
        NEW_REQUEST,
        /** On the new release, it stores an event that the old one lacks. */
        NEW_EVENT,
        /** On the new release, it stores an enum constant that the old one could not read. */
        NEW_CONSTANT,
        TELL,
        ASK,
        AWAIT,
        /** Its effect is to start outside work, whose result gives the reply. */
        PIPE,
        /** Has no effect, and waits for the entity's next plain request. */
        DEFER,
        /** Sends another such tell. */
        LOOP,
        /** Adds a message to an account's outbox. */
        SEND,
        /** Fills an account's outbox behind a message that fails. */
        FILL,
        /** Throws for some seconds. */
        FAIL,
        /** Its effect is to add itself to a field of an account, which the next handler that writes empties. */
        COLLECT,
        /** Stores a call to a service. */
        CALL,
        /** Its effect is to erase an account. */
        ERASE;

        boolean needsNewRelease() {
            return this == NEW_REQUEST || this == NEW_EVENT || this == NEW_CONSTANT;
        }

        /** Returns whether an account stores the effect. */
        boolean isStored() {
            return this != PIPE && this != DEFER && this != COLLECT;
        }
    }

    /** Where a request is sent: by the application of a node, or by an entity, possibly in the handler of a parent. */
    record Origin(
            RoutedNode node,
            @Nullable EntityName entity,
            @Nullable LedgerEntry parent) {
        Object sender() {
            return entity == null ? node : entity;
        }
    }

    final int id;
    final Origin origin;
    final EntityName recipient;
    final Mode mode;
    final Work work;
    final long sentNanos;
    /** The run that has sent it, or null if no handler has. */
    final @Nullable HandlerRun parentRun;

    final List<HandlerRun> runs = new ArrayList<>(1);
    int effects;
    long endedNanos;

    /** The idempotency key with which the service has been called. */
    @Nullable
    String callKey;

    boolean isAnswered;
    boolean isRedelivered;
    /** How many attempts of any ask in the cluster had timed out when this request was sent. */
    long earlierTimeouts;
    /** Whether an attempt of any ask has timed out between then and its last run. */
    boolean mayHaveTimedOut;

    @Nullable
    EntityException failure;

    LedgerEntry(int id, Origin origin, EntityName recipient, Mode mode, Work work, long sentNanos) {
        this.id = id;
        this.origin = origin;
        this.recipient = recipient;
        this.mode = mode;
        this.work = work;
        this.sentNanos = sentNanos;
        this.parentRun = origin.parent() == null ? null : origin.parent().lastRun();
    }

    HandlerRun lastRun() {
        return runs.get(runs.size() - 1);
    }

    boolean hasUnclearWrite() {
        return runs.stream().anyMatch(run -> run.hasUnclearWrite);
    }

    boolean isInOutbox() {
        return mode == Mode.OUTBOX_MESSAGE || mode == Mode.CALL;
    }

    boolean hasCaller() {
        return mode != Mode.TELL && mode != Mode.PIPE_RESULT && !isInOutbox();
    }

    /** Returns whether it was sent by a run that has had no effect. */
    boolean isDiscarded() {
        return parentRun != null && (parentRun.entry.effects == 0 || parentRun.entry.lastRun() != parentRun);
    }

    @Override
    public String toString() {
        return "#%d (%s of %s to %s, sent at %d ms by %s on %s)"
                .formatted(
                        id,
                        mode,
                        work,
                        recipient.id(),
                        sentNanos / 1_000_000,
                        origin.entity() == null
                                ? "the application"
                                : origin.entity().id(),
                        origin.node());
    }
}
