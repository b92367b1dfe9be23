package dev.muster.crdt.keyspace;

import dev.muster.membership.log.OneLineLogger;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;

/**
 * Runs a subscriber's callback asynchronously and serially after each signal. Signals that arrive before the callback
 * starts are coalesced, so a slow subscriber does not build up a queue.
 */
public final class CoalescingNotifier implements Runnable {
    private static final Logger LOG = OneLineLogger.of(CoalescingNotifier.class);

    private enum State {
        IDLE,
        SIGNALED,
        /** The callback is running, or the interval after it has not elapsed yet. */
        BUSY
    }

    private final Executor executor;
    private final Executor afterInterval;
    private final Runnable callback;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
    private volatile boolean isClosed;

    /** Creates a notifier with no minimum interval between calls. */
    public CoalescingNotifier(Executor executor, Runnable callback) {
        this(executor, Runnable::run, callback);
    }

    /** Creates a notifier that starts the next call only after {@code afterInterval} has run a task. */
    public CoalescingNotifier(Executor executor, Executor afterInterval, Runnable callback) {
        this.executor = executor;
        this.afterInterval = afterInterval;
        this.callback = callback;
    }

    /**
     * Requests a call. If one is already pending, this method only reads the state, so threads that update a counter do
     * not contend.
     */
    public void signal() {
        if (!isClosed && state.get() != State.SIGNALED && state.getAndSet(State.SIGNALED) == State.IDLE) {
            schedule();
        }
    }

    public void close() {
        isClosed = true;
    }

    @Override
    public void run() {
        state.set(State.BUSY);
        try {
            if (!isClosed) {
                callback.run();
            }
        } catch (Exception failure) { // Kotlin code can throw checked exceptions without declaring them.
            LOG.warn("A subscriber to replicated data threw an exception; it remains subscribed", failure);
        } finally {
            // This must also run after an Error, or the state would stay BUSY and no later signal would schedule a
            // call.
            afterInterval.execute(() -> {
                if (!state.compareAndSet(State.BUSY, State.IDLE)) {
                    schedule();
                }
            });
        }
    }

    private void schedule() {
        try {
            executor.execute(this);
        } catch (RejectedExecutionException stopped) {
            // The actor system has terminated, so no further calls can be delivered.
            isClosed = true;
        }
    }
}
