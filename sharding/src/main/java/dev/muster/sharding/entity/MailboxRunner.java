package dev.muster.sharding.entity;

import dev.muster.sharding.observation.EntityMdc;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Works off its mailbox, one thread at a time: whoever puts the first message into an empty one has the executor run it. It rests when
 * nothing is left, or leaves for good, if it has no more use for its mailbox.
 */
abstract class MailboxRunner extends Mailbox implements Runnable, EntityMdc.LoggedEntity {
    /** After so many messages others get their turn. */
    private static final int MAX_MESSAGES_PER_RUN = 32;

    private final Executor executor;
    private @Nullable MessageNode remaining;

    MailboxRunner(Executor executor) {
        this.executor = executor;
    }

    /** Handles one message; throws nothing that the executor could not bear. */
    abstract void receive(Object message);

    /** It is about to take out all messages that there are. */
    abstract void beforeDrain();

    /** Whether it takes messages only because they may come. */
    abstract boolean canCloseWhenEmpty();

    /** Its mailbox has closed. */
    abstract void onMailboxClosed();

    /** Takes a message, from any thread; false when its mailbox is closed. */
    public final boolean tell(Object message) {
        EnqueueResult result = enqueue(message);
        if (result == EnqueueResult.NEEDS_SCHEDULING) {
            executor.execute(this);
        }
        return result != EnqueueResult.CLOSED;
    }

    @Override
    public final void run() {
        EntityMdc mdc = EntityMdc.enter(this);
        try {
            processMessages();
        } finally {
            mdc.exit();
        }
    }

    private void processMessages() {
        MessageNode next = remaining == null ? drainMailbox() : remaining;
        for (int handled = 0; next != null && handled < MAX_MESSAGES_PER_RUN; handled++) {
            receive(next.message());
            next = next.next() == null ? drainMailbox() : next.next();
        }
        remaining = next;
        if (next != null || !(canCloseWhenEmpty() ? tryCloseAndNotify() : trySetIdle())) {
            executor.execute(this);
        }
    }

    private @Nullable MessageNode drainMailbox() {
        beforeDrain();
        return drain();
    }

    private boolean tryCloseAndNotify() {
        boolean isClosed = tryClose();
        if (isClosed) {
            onMailboxClosed();
        }
        return isClosed;
    }
}
