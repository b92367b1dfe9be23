package dev.muster.sharding.entity;

import dev.muster.sharding.observation.EntityMdc;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Works off its mailbox, one thread at a time: whoever puts the first message into an empty one has the executor run it. It rests when
 * nothing is left, or leaves for good, if it has no more use for its mailbox.
 */
abstract class Worker extends Mailbox implements Runnable, EntityMdc.Subject {
    /** After so many messages others get their turn. */
    private static final int MOST_AT_ONCE = 32;

    private final Executor executor;
    private @Nullable Link unhandled;

    Worker(Executor executor) {
        this.executor = executor;
    }

    /** Handles one message; throws nothing that the executor could not bear. */
    abstract void receive(Object message);

    /** It is about to take out all messages that there are. */
    abstract void takes();

    /** Whether it takes messages only because they may come. */
    abstract boolean isDispensable();

    /** Its mailbox has closed. */
    abstract void closed();

    /** Takes a message, from any thread; false when its mailbox is closed. */
    public final boolean tell(Object message) {
        Put put = put(message);
        if (put == Put.FIRST) {
            executor.execute(this);
        }
        return put != Put.CLOSED;
    }

    @Override
    public final void run() {
        EntityMdc mdc = EntityMdc.enter(this);
        try {
            work();
        } finally {
            mdc.leave();
        }
    }

    private void work() {
        Link next = unhandled == null ? all() : unhandled;
        for (int handled = 0; next != null && handled < MOST_AT_ONCE; handled++) {
            receive(next.message());
            next = next.next() == null ? all() : next.next();
        }
        unhandled = next;
        if (next != null || !(isDispensable() ? leaves() : rest())) {
            executor.execute(this);
        }
    }

    private @Nullable Link all() {
        takes();
        return take();
    }

    private boolean leaves() {
        boolean isClosed = close();
        if (isClosed) {
            closed();
        }
        return isClosed;
    }
}
