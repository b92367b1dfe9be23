package dev.muster.runtime.shutdown;

import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The resources that are closed before a node begins to leave: its web server, and whatever the application has
 * registered with {@code closeFirst}. They are sources of requests, so they must stop while the node can still serve.
 *
 * <p>This applies both when the application closes the node and when a signal ends the JVM, whose shutdown hooks run
 * concurrently. Thread safe.
 */
public final class PreShutdownHooks {
    /** The time limit for all hooks together. */
    public static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final NodeThreads threads;
    private final ResourceStack hooks = new ResourceStack();
    private final AtomicBoolean isClosing = new AtomicBoolean();
    private final CompletableFuture<Done> closed = new CompletableFuture<>();

    private PreShutdownHooks(NodeThreads threads) {
        this.threads = threads;
    }

    /**
     * Creates the hooks and registers them with Pekko's coordinated shutdown, which runs them on JVM exit. A downed
     * node cannot serve requests, so its shutdown skips them.
     */
    static PreShutdownHooks install(ActorSystem<?> system) {
        PreShutdownHooks instance = new PreShutdownHooks(NodeThreads.of(system));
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

    /** Registers a hook. If closing has already begun, the hook is closed on the calling thread. */
    void add(AutoCloseable hook) {
        hooks.add(hook);
        if (isClosing()) {
            hooks.close();
        }
    }

    boolean isClosing() {
        return isClosing.get();
    }

    /**
     * Closes the hooks on a dedicated thread, because they may block. The result completes when all are closed or
     * {@link #TIMEOUT} has passed.
     */
    CompletableFuture<Done> close() {
        if (isClosing.compareAndSet(false, true)) {
            threads.newThread("muster-callers", this::closeAll).start();
        }
        return threads.completeOnTimeout(closed, Done.done(), TIMEOUT);
    }

    private void closeAll() {
        hooks.close();
        closed.complete(Done.done());
    }
}
