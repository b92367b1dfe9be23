package dev.muster.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * What brings requests to a node: its pages, and the servers of its application. They are closed while the node still serves in full, whether the
 * application closes it or a signal ends the JVM, whose shutdown hooks all run at once. Thread safe.
 */
final class Callers implements AutoCloseable {
    private final Closing closing = new Closing();
    private volatile boolean isClosing;

    /** Those of the node that {@code system} runs. A node that was downed cannot serve anybody, and does not wait for them. */
    static Callers of(ActorSystem<?> system) {
        Callers callers = new Callers();
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
        shutdown.addTask(
                CoordinatedShutdown.PhaseServiceUnbind(),
                "muster-callers",
                () -> shutdown.getShutdownReason()
                                .filter(CoordinatedShutdown.jvmExitReason()::equals)
                                .isPresent()
                        ? callers.closeAside()
                        : CompletableFuture.completedFuture(Done.done()));
        return callers;
    }

    /** One that comes too late is closed at once. */
    void add(AutoCloseable caller) {
        closing.add(caller);
        if (isClosing) {
            closing.close();
        }
    }

    boolean isClosing() {
        return isClosing;
    }

    /** They may block, and what they wait for needs Pekko's threads. */
    private CompletionStage<Done> closeAside() {
        return CompletableFuture.runAsync(this::close, task -> new Thread(task, "muster-callers").start())
                .thenApply(closed -> Done.done());
    }

    @Override
    public void close() {
        isClosing = true;
        closing.close();
    }
}
