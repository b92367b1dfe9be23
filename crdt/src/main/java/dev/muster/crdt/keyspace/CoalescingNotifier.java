package dev.muster.crdt.keyspace;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs a subscriber's callback asynchronously and serially after each signal. Signals that arrive before the callback
 * starts are coalesced, so a slow subscriber does not build up a queue. What the callback throws
 * reaches the executor, and later signals still cause calls.
 */
public final class CoalescingNotifier implements Runnable {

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
        } finally { // Otherwise the state would stay BUSY after a failure, and no later signal would schedule a call.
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
