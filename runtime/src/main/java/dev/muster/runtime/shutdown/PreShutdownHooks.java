package dev.muster.runtime.shutdown;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * What brings requests to a node: its pages, and the servers of its application. They are closed while the node still serves in full, whether the
 * application closes it or a signal ends the JVM, whose shutdown hooks all run at once. Thread safe.
 */
public final class PreShutdownHooks {
    /** For all of them together. */
    public static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final ResourceStack hooks = new ResourceStack();
    private final AtomicBoolean isClosing = new AtomicBoolean();
    private final CompletableFuture<Done> closed = new CompletableFuture<>();

    /** Those of the node that {@code system} runs. A node that was downed cannot serve anybody, and does not wait for them. */
    static PreShutdownHooks install(ActorSystem<?> system) {
        PreShutdownHooks instance = new PreShutdownHooks();
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
        shutdown.addTask(
                CoordinatedShutdown.PhaseServiceUnbind(),
                "muster-callers",
                () -> shutdown.getShutdownReason()
                                .filter(CoordinatedShutdown.jvmExitReason()::equals)
                                .isPresent()
                        ? instance.close()
                        : CompletableFuture.completedFuture(Done.done()));
        return instance;
    }

    /** One that comes too late is closed at once. */
    void add(AutoCloseable hook) {
        hooks.add(hook);
        if (isClosing()) {
            hooks.close();
        }
    }

    boolean isClosing() {
        return isClosing.get();
    }

    /** Completes when all are closed, or the time is up. They may block, so they get a thread of their own. */
    CompletableFuture<Done> close() {
        if (isClosing.compareAndSet(false, true)) {
            Thread thread = new Thread(this::closeAll, "muster-callers");
            thread.setDaemon(true);
            thread.start();
        }
        return closed.completeOnTimeout(Done.done(), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void closeAll() {
        hooks.close();
        closed.complete(Done.done());
    }
}
