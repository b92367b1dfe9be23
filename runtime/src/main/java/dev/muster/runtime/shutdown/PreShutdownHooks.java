package dev.muster.runtime.shutdown;

import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.ScheduledTask;
import java.time.Duration;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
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

    private static final String SUBJECT = "A resource that is closed before the node leaves";

    private final NodeThreads threads;
    private final ApplicationCode applicationCode;
    private final Duration timeout;
    private final Deque<AutoCloseable> hooks = new ConcurrentLinkedDeque<>();
    private final AtomicBoolean isClosing = new AtomicBoolean();
    private final CompletableFuture<Done> closed = new CompletableFuture<>();

    PreShutdownHooks(NodeThreads threads, ApplicationCode applicationCode, Duration timeout) {
        this.threads = threads;
        this.applicationCode = applicationCode;
        this.timeout = timeout;
    }

    /**
     * Creates the hooks and registers them with Pekko's coordinated shutdown, which runs them on JVM exit. A downed
     * node cannot serve requests, so its shutdown skips them.
     */
    static PreShutdownHooks install(ActorSystem<?> system) {
        PreShutdownHooks instance = new PreShutdownHooks(NodeThreads.of(system), ApplicationCode.of(system), TIMEOUT);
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
        hooks.push(hook);
        if (isClosing() && hooks.removeFirstOccurrence(hook)) {
            applicationCode.run(SUBJECT, hook::close);
        }
    }

    boolean isClosing() {
        return isClosing.get();
    }

    /**
     * Closes the hooks on a dedicated thread, because they may block. The result completes when all are closed or
     * {@link #TIMEOUT} has passed. Those that a blocked hook has held up are then closed concurrently.
     */
    CompletableFuture<Done> close() {
        if (isClosing.compareAndSet(false, true)) {
            threads.newThread("muster-callers", this::closeAll).start();
            ScheduledTask deadline = threads.schedule(timeout, Runnable::run, this::stopWaiting);
            Future<?> unused = closed.thenRun(deadline::cancel);
        }
        return closed;
    }

    private void stopWaiting() {
        Executor executor = applicationCode.newExecutor("muster-callers", SUBJECT);
        for (AutoCloseable next = hooks.poll(); next != null; next = hooks.poll()) {
            AutoCloseable hook = next;
            executor.execute(() -> applicationCode.run(SUBJECT, hook::close));
        }
        closed.complete(Done.done());
    }

    private void closeAll() {
        for (AutoCloseable hook = hooks.poll(); hook != null; hook = hooks.poll()) {
            applicationCode.run(SUBJECT, hook::close);
            Thread.interrupted(); // A hook may have left the flag set.
        }
        closed.complete(Done.done());
    }
}
