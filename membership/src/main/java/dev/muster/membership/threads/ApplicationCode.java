package dev.muster.membership.threads;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.log.RepeatedFailures;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * The boundary behind which a node runs the application's listeners, checks, hooks and callbacks. Such code may throw
 * anything, block or never return, and harms only itself: it runs on threads that the node does not need, in pools that
 * grow while it blocks, and its failures are logged without flooding the log.
 *
 * <p>Nothing is interrupted or started a second time, so a call that has not returned occupies one thread. Thread safe.
 */
public final class ApplicationCode implements Extension {
    private static final Logger LOG = OneLineLogger.of(ApplicationCode.class);
    private static final PerSystemExtensionId<ApplicationCode> ID =
            new PerSystemExtensionId<>(system -> new ApplicationCode(NodeThreads.of(system)));

    private final NodeThreads threads;
    private final RepeatedFailures failures;
    private final Executor listeners;

    /** Application code without a result. */
    @FunctionalInterface
    public interface Action {
        void run() throws Exception;
    }

    public ApplicationCode(NodeThreads threads) {
        this.threads = threads;
        this.failures = new RepeatedFailures(System::nanoTime, threads.delayedUnlessClosed(RepeatedFailures.INTERVAL));
        this.listeners = new GrowingPool(threads, "muster-listener");
    }

    public static ApplicationCode of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /**
     * Returns an executor with threads of its own, which rejects nothing, so the caller must limit the waiting tasks.
     *
     * @param subject begins the log message if a task throws, such as "A subscriber"
     */
    public Executor newExecutor(String threadName, String subject) {
        Executor pool = new GrowingPool(threads, threadName);
        return task -> pool.execute(() -> run(subject, task::run));
    }

    /**
     * Returns a queue that passes events to a listener, one at a time and in order.
     *
     * @param shorten replaces the waiting events with fewer once the listener has fallen too far behind
     */
    public <T> ListenerQueue<T> newListenerQueue(
            String subject, Consumer<? super T> listener, UnaryOperator<List<T>> shorten) {
        return new ListenerQueue<>(subject, listeners, event -> run(subject, () -> listener.accept(event)), shorten);
    }

    /** Runs code on the calling thread, which it may block, and logs whatever it throws. */
    public void run(String subject, Action code) {
        try {
            code.run();
        } catch (Throwable thrown) {
            logFailure(subject, thrown);
        }
    }

    /** Logs what application code has thrown, or only counts it if it is a repetition. */
    public void logFailure(String subject, Throwable thrown) {
        ApplicationFailures.report(subject, thrown);
        if (failures.isNew(subject, "threw an exception", thrown)) {
            LOG.warn("{} threw an exception", subject, thrown);
        }
    }
}
