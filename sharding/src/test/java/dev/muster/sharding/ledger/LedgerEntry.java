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
        SHORT_PIPE_RESULT,
        LONG_PIPE_RESULT
    }

    /** What its handler does. Unless noted, the effect is an account's event, or a change in a session's memory. */
    enum Work {
        PLAIN,
        /** A request and an event that only the new release knows. */
        NEW_FEATURE,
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
        FAIL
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
    /** Which run of the parent's handler has sent it. The effects of all but the last are discarded. */
    final int parentRun;

    final List<Long> runNanos = new ArrayList<>(1);
    int runs;
    int effects;
    /** The position of its last run among those of all handlers. */
    int position;

    long handledNanos;
    long endedNanos;

    @Nullable
    RoutedNode handledOn;

    boolean isAnswered;
    boolean isRedelivered;

    @Nullable
    EntityException failure;

    boolean hasUnclearWrite;

    LedgerEntry(int id, Origin origin, EntityName recipient, Mode mode, Work work, long sentNanos) {
        this.id = id;
        this.origin = origin;
        this.recipient = recipient;
        this.mode = mode;
        this.work = work;
        this.sentNanos = sentNanos;
        this.parentRun = origin.parent() == null ? 0 : origin.parent().runs;
    }

    boolean isPipeResult() {
        return mode == Mode.SHORT_PIPE_RESULT || mode == Mode.LONG_PIPE_RESULT;
    }

    boolean hasCaller() {
        return mode != Mode.TELL && mode != Mode.OUTBOX_MESSAGE && !isPipeResult();
    }

    /** Returns whether it was sent by a handler that has had no effect. */
    boolean isDiscarded() {
        LedgerEntry parent = origin.parent();
        return parent != null && (parent.effects == 0 || parent.runs != parentRun);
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
