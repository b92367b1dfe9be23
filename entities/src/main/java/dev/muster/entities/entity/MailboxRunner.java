package dev.muster.entities.entity;

import dev.muster.entities.foundation.observation.EntityMdc;
import dev.muster.membership.log.MdcSnapshots;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Processes its own mailbox on an executor, on one thread at a time. The thread that enqueues a message in an idle
 * mailbox schedules the runner. When the mailbox is empty, the runner becomes idle, or closes the mailbox permanently
 * if it is no longer needed.
 */
abstract class MailboxRunner extends Mailbox implements Runnable, Evictable, EntityMdc.LoggedEntity {
    /** After this many messages the runner yields its thread, for fairness to other entities. */
    private static final int MAX_MESSAGES_PER_RUN = 32;

    private final Executor executor;

    /** The drained messages that follow those of the current run, if there is one. */
    private @Nullable QueuedInput remaining;

    MailboxRunner(Executor executor) {
        this.executor = executor;
    }

    /** Handles one message. Must not throw, or the mailbox would never be scheduled again. */
    abstract void receive(QueuedInput input);

    /** Wraps a message that is not a request. Thread safe. */
    abstract QueuedInput newInput(Object message);

    /** Returns whether the runner has no state to keep, so that its mailbox may close once it is empty. */
    abstract boolean canCloseWhenEmpty();

    abstract void onMailboxClosed();

    /** Returns whether the runner has to {@link #pause} before it receives a message. */
    abstract boolean mustPauseBefore(QueuedInput next);

    /** Passes the runner to its executor again later, which may be before this method has returned. */
    abstract void pause();

    /** Enqueues a message that is not a request. Returns false if the mailbox is closed. Thread safe. */
    public final boolean tell(Object message) {
        return enqueueAndSchedule(newInput(message));
    }

    final boolean enqueueAndSchedule(QueuedInput node) {
        EnqueueResult result = enqueue(node);
        if (result == EnqueueResult.NEEDS_SCHEDULING) {
            executor.execute(this);
        }
        return result != EnqueueResult.CLOSED;
    }

    @Override
    public final void run() {
        Map<String, String> earlierMdc = MdcSnapshots.take(); // Constructors and apply run outside any turn.
        EntityMdc mdc = EntityMdc.enter(this);
        try {
            processMessages();
        } finally {
            mdc.exit();
            MdcSnapshots.restore(earlierMdc);
        }
    }

    private void processMessages() {
        QueuedInput next = takeMessages();
        for (int handled = 0; next != null && handled < MAX_MESSAGES_PER_RUN; handled++) {
            if (mustPauseBefore(next)) {
                remaining = QueuedInput.concat(next, remaining);
                pause();
                return;
            }
            QueuedInput later = next.takeNext();
            receive(next);
            next = later == null ? takeMessages() : later;
        }
        remaining = QueuedInput.concat(next, remaining);
        if (next != null || !(canCloseWhenEmpty() ? tryCloseAndNotify() : trySetIdle())) {
            executor.execute(this);
        }
    }

    private @Nullable QueuedInput takeMessages() {
        QueuedInput taken = remaining;
        if (taken == null) {
            return drain();
        }
        remaining = null;
        return taken;
    }

    /** Removes matching messages that follow those of the current run. Only {@link #receive} may call this. */
    final void removeArrivals(Predicate<QueuedInput> tryRemove) {
        remaining = QueuedInput.removeIf(QueuedInput.concat(remaining, drain()), tryRemove);
    }

    private boolean tryCloseAndNotify() {
        boolean isClosed = tryClose();
        if (isClosed) {
            onMailboxClosed();
        }
        return isClosed;
    }
}
