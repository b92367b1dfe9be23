package dev.muster.crdt.keyspace;

import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;

/**
 * Calls one subscriber, serially, some time after each signal; signals that come before the call are joined into one, so a
 * slow subscriber costs nobody memory.
 */
public final class CoalescingNotifier implements Runnable {
    private static final Logger LOG = OneLineLogger.of(CoalescingNotifier.class);

    private enum State {
        IDLE,
        SIGNALED,
        /** In a call, or in the pause after it. */
        BUSY
    }

    private final Executor executor;
    private final Executor afterInterval;
    private final Runnable callback;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
    private volatile boolean isClosed;

    /** One that makes no pause between calls. */
    public CoalescingNotifier(Executor executor, Runnable callback) {
        this(executor, Duration.ZERO, callback);
    }

    /** One that lets an interval pass between the end of a call and the next. */
    public CoalescingNotifier(Executor executor, Duration interval, Runnable callback) {
        this.executor = executor;
        this.afterInterval = delayedExecutor(interval);
        this.callback = callback;
    }

    private static Executor delayedExecutor(Duration interval) {
        return interval.isZero()
                ? Runnable::run
                : CompletableFuture.delayedExecutor(
                        CrdtStore.requireValidDuration("interval", interval).toNanos(),
                        TimeUnit.NANOSECONDS,
                        Runnable::run);
    }

    /** While a call is due anyway this only reads, so threads that count do not wait for each other. */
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
        } catch (Exception failure) { // Kotlin code throws checked exceptions undeclared
            LOG.warn("A subscriber to replicated data threw an exception; it remains subscribed", failure);
        } finally {
            // Also after an Error, or no later signal would ever be the first.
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
            // The actor system has terminated, so there is nobody left to tell.
            isClosed = true;
        }
    }
}
