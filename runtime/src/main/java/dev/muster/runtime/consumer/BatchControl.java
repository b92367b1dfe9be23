package dev.muster.runtime.consumer;

import dev.muster.membership.log.MdcSnapshots;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.EntityEvent;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Supervises the user code that runs while a batch is handled. A share uses it to stop the batch between two events, to
 * find out which event is in progress, and to abort a call that takes too long. Thread safe.
 */
final class BatchControl {
    /** User code that returns no result. */
    @FunctionalInterface
    interface Action {
        void run() throws Exception;
    }

    static final Duration FIRST_TIME_LIMIT = Duration.ofMinutes(5);

    private final BooleanSupplier shouldStop;
    private final Duration timeLimit;
    private final BooleanSupplier isStale;

    @GuardedBy("this")
    private int highestIndex;

    @GuardedBy("this")
    private @Nullable EntityEvent<?> currentEvent;

    @GuardedBy("this")
    private @Nullable Thread callingThread;

    @GuardedBy("this")
    private @Nullable CompletableFuture<?> awaitedStage;

    @GuardedBy("this")
    private @Nullable TimeoutException timeout;

    @GuardedBy("this")
    private @Nullable Runnable timeoutHook;

    BatchControl(BooleanSupplier shouldStop) {
        this(shouldStop, () -> false, FIRST_TIME_LIMIT);
    }

    /** Creates a control whose batch also ends once its events have been in memory for too long. */
    BatchControl(BooleanSupplier shouldStop, BooleanSupplier isStale, Duration timeLimit) {
        this.shouldStop = shouldStop;
        this.isStale = isStale;
        this.timeLimit = timeLimit;
    }

    /**
     * Returns whether the event at an index of the batch may start. Age does not stop the first event, or one that
     * starts again after a rollback, because a slow consumer would then never advance.
     */
    synchronized boolean tryAdvanceTo(int index) {
        if (shouldStop() || (index > highestIndex && isStale.getAsBoolean())) {
            return false;
        }
        highestIndex = Math.max(highestIndex, index);
        return true;
    }

    /** Returns how long the share lets a call run before it aborts it. */
    Duration timeLimit() {
        return timeLimit;
    }

    /** Returns whether the batch must stop before its next event. */
    boolean shouldStop() {
        return shouldStop.getAsBoolean();
    }

    /** Records the event in progress, or null for a call with several events, none of which can be blamed. */
    synchronized void beginEvent(@Nullable EntityEvent<?> event) {
        currentEvent = event;
        timeout = null;
    }

    synchronized @Nullable EntityEvent<?> currentEvent() {
        return currentEvent;
    }

    /** Runs user code on the current thread in such a way that {@link #abortWithTimeout} can interrupt it. */
    <T> T callInterruptibly(Callable<T> userCode) throws Exception {
        setCallingThread(Thread.currentThread());
        Map<String, String> earlierMdc = MdcSnapshots.take();
        try {
            return userCode.call();
        } catch (Exception thrown) {
            throw replaceWithTimeoutIfAborted(thrown);
        } finally {
            MdcSnapshots.restore(earlierMdc);
            clearCallingThread();
            Thread.interrupted(); // An interrupt must not leak into the commit or the next event.
        }
    }

    /** Runs user code that returns a stage. The result fails if the code throws, its stage fails, or it is aborted. */
    CompletableFuture<?> callAbortably(Callable<CompletionStage<?>> userCode) {
        try {
            return makeAbortable(Objects.requireNonNull(
                    callInterruptibly(userCode), "the function must return a CompletionStage, returned null"));
        } catch (Throwable thrown) {
            return CompletableFuture.failedFuture(thrown);
        }
    }

    void runInterruptibly(Action userCode) throws Exception {
        callInterruptibly(() -> {
            userCode.run();
            return true;
        });
    }

    /**
     * Sets or clears an additional action for {@link #abortWithTimeout} to run. The action runs on the share's thread
     * and must not block.
     */
    synchronized void setTimeoutHook(@Nullable Runnable hook) {
        timeoutHook = hook;
    }

    /**
     * Returns a future that completes with the user's stage, or fails earlier if {@link #abortWithTimeout} is called.
     */
    CompletableFuture<?> makeAbortable(CompletionStage<?> stage) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        synchronized (this) {
            awaitedStage = result;
        }
        CompletionStage<?> unused = stage.handle(
                (value, failure) -> failure == null ? result.complete(true) : result.completeExceptionally(failure));
        return result;
    }

    /**
     * Aborts the current event by abandoning its stage, or by interrupting its function if that is still running. A
     * function that ignores the interrupt keeps the batch open, so that two threads never handle the same event at
     * once.
     */
    void abortWithTimeout(TimeoutException reason) {
        CompletableFuture<?> abandoned;
        Runnable hook;
        synchronized (this) {
            hook = timeoutHook;
            timeout = reason;
            abandoned = callingThread == null ? awaitedStage : null;
            if (callingThread != null) {
                callingThread.interrupt();
            }
        }
        if (hook != null) {
            hook.run();
        }
        if (abandoned != null) {
            abandoned.completeExceptionally(reason);
        }
    }

    private synchronized void setCallingThread(Thread thread) {
        callingThread = thread;
    }

    private synchronized void clearCallingThread() {
        if (Thread.currentThread().equals(callingThread)) {
            callingThread = null;
        }
    }

    private synchronized Exception replaceWithTimeoutIfAborted(Exception thrown) {
        if (timeout == null) {
            return thrown;
        }
        timeout.addSuppressed(thrown);
        return timeout;
    }
}
