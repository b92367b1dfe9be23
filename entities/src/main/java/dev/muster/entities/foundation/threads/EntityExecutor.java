package dev.muster.entities.foundation.threads;

import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Runs the user code of one node: on {@link EntityThreads} in production, and on the test's thread in a simulation. */
public interface EntityExecutor {
    /** Starts the blocking calls of one entity type. */
    @FunctionalInterface
    interface BlockingCallStarter {
        /**
         * Starts a call, and returns an action that interrupts it.
         *
         * @param pool the name of a separate pool of the type, or an empty string for its common one
         * @throws dev.muster.sharding.Overloaded if the type has too many calls in progress
         */
        Runnable start(String pool, Runnable call);
    }

    /** Returns the executor for entities' mailboxes. */
    Executor executor();

    /** Returns the starter for the {@code pipeBlocking} and {@code callBlocking} calls of an entity type. */
    BlockingCallStarter blockingCalls(String typeName);

    /** Returns the entity whose own code the current thread is running, if any. */
    default @Nullable RunningEntity handlingEntity() {
        return null;
    }

    /**
     * Is called before the current thread waits for a reply from the given entity. Returns the error to throw if the
     * thread is running that same entity, and otherwise null.
     */
    @Nullable
    IllegalStateException checkWaitForReply(String typeName, String entityId);
}
