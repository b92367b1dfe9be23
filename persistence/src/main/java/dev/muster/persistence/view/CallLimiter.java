package dev.muster.persistence.view;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.ScheduledTask;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Bounds one kind of calls of a {@link ViewStore}: how many run, how many wait, and how long each takes. A call fails
 * with a {@link RejectedExecutionException} if too many are waiting, and with a {@link TimeoutException} after {@link
 * ViewStore#TIME_LIMIT}, which includes its wait. Thread safe.
 */
public final class CallLimiter {
    public static final int MAX_WAITING = 1000;

    private final String kind;
    private final int maxRunning;
    private final NodeThreads threads;

    @GuardedBy("this")
    private final Queue<Runnable> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private int running;

    @GuardedBy("this")
    private boolean isStarting;

    /** Starts work without blocking. The work should end by itself at the deadline, a {@link System#nanoTime}. */
    public interface Call<R> {
        CompletableFuture<R> start(long deadlineNanos);
    }

    /**
     * Creates a limiter.
     *
     * @param kind a noun for messages, such as "count"
     */
    public CallLimiter(String kind, int maxRunning, NodeThreads threads) {
        this.kind = kind;
        this.maxRunning = maxRunning;
        this.threads = threads;
    }

    public <R> CompletableFuture<R> submit(Call<R> call) {
        long deadlineNanos = System.nanoTime() + ViewStore.TIME_LIMIT.toNanos();
        CompletableFuture<R> result = new CompletableFuture<>();
        synchronized (this) {
            if (waiting.size() >= MAX_WAITING) {
                return CompletableFuture.failedFuture(
                        new RejectedExecutionException("The store of views is overloaded: " + MAX_WAITING
                                + " calls are waiting for their " + kind + " already. Retry later, or send fewer."));
            }
            waiting.add(() -> start(call, deadlineNanos, result));
        }
        ScheduledTask timer =
                threads.schedule(ViewStore.TIME_LIMIT, Runnable::run, () -> result.completeExceptionally(timeout()));
        var unused = result.whenComplete((value, failure) -> timer.cancel());
        startWaitingCalls();
        // Canceling the copy does not free the place of a call that is still running.
        return copyOf(result);
    }

    /** Returns the failure of a call that has been ended because it took too long. */
    public TimeoutException timeout() {
        return new TimeoutException("A " + kind + " of a view's rows did not finish in time and was abandoned. "
                + "Check the load of the database, or cover fewer rows.");
    }

    private <R> void start(Call<R> call, long deadlineNanos, CompletableFuture<R> result) {
        var unused = result.whenComplete((value, failure) -> onFinished());
        if (!result.isDone()) {
            try {
                forward(call.start(deadlineNanos), result);
            } catch (RuntimeException rejected) {
                result.completeExceptionally(rejected);
            }
        }
    }

    private void onFinished() {
        synchronized (this) {
            running--;
        }
        startWaitingCalls();
    }

    /** Only one thread loops at a time, so that calls which finish at once do not nest. */
    private void startWaitingCalls() {
        for (boolean isLooping = false; ; isLooping = true) {
            Runnable next;
            synchronized (this) {
                if (isStarting && !isLooping) {
                    return;
                }
                isStarting = running < maxRunning && !waiting.isEmpty();
                if (!isStarting) {
                    return;
                }
                running++;
                next = waiting.remove();
            }
            next.run();
        }
    }

    private static <R> CompletableFuture<R> copyOf(CompletableFuture<R> source) {
        CompletableFuture<R> copy = new CompletableFuture<>();
        forward(source, copy);
        return copy;
    }

    private static <R> void forward(CompletableFuture<R> source, CompletableFuture<R> target) {
        var unused = source.whenComplete((value, failure) -> {
            if (failure == null) {
                target.complete(value);
            } else {
                Throwable cause = failure.getCause();
                target.completeExceptionally(failure instanceof CompletionException && cause != null ? cause : failure);
            }
        });
    }
}
