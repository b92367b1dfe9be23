package dev.muster.entities.foundation.threads;

import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the progress of one thread of an {@link EntityPool}. Only that thread writes, and the watchdog samples.
 * Counters are used instead of timestamps, because reading the clock would cost as much as a tenth of a request.
 */
public final class ThreadProgress {
    private static final ThreadLocal<@Nullable ThreadProgress> CURRENT = new ThreadLocal<>();

    final Thread thread = Thread.currentThread();
    final EntityPool pool;
    final int tier;

    /** Incremented when a task starts and when it ends, so it is odd while a task runs. */
    private final AtomicInteger taskCounter = new AtomicInteger();

    private final AtomicInteger inputCounter = new AtomicInteger();

    /** Published by the write to {@link #inputCounter}. */
    private @Nullable RunningEntity entity;

    /** Creates the progress of the calling thread. */
    ThreadProgress(EntityPool pool, int tier) {
        this.pool = pool;
        this.tier = tier;
    }

    /** Returns the progress of the calling thread, or null if it does not belong to an entity pool. */
    static @Nullable ThreadProgress current() {
        return CURRENT.get();
    }

    /** Records that the calling thread starts on an entity's next message or replayed event. */
    public static void beginInput(RunningEntity entity) {
        ThreadProgress progress = CURRENT.get();
        if (progress != null) {
            progress.entity = entity;
            increment(progress.inputCounter);
        }
    }

    void bindToCurrentThread() {
        CURRENT.set(this);
    }

    void run(Runnable work) {
        if (isRunning(
                taskCounter.getPlain())) { // A handler that joins a parallel stream may run other tasks meanwhile.
            runNested(work);
            return;
        }
        increment(taskCounter);
        try {
            work.run();
        } finally {
            entity = null;
            increment(taskCounter);
        }
    }

    private void runNested(Runnable work) {
        RunningEntity outer = entity;
        try {
            work.run();
        } finally {
            entity = outer;
        }
    }

    int taskCounter() {
        return taskCounter.get();
    }

    static boolean isRunning(int task) {
        return (task & 1) == 1;
    }

    /** Returns whether the thread has no work. An idle fork-join worker parks with its pool as the blocker. */
    boolean isIdle() {
        return !isRunning(taskCounter()) && LockSupport.getBlocker(thread) instanceof ForkJoinPool;
    }

    /** Returns whether the thread waits in a way that lets its pool start a spare thread, as in {@code await}. */
    boolean isInManagedBlock() {
        return LockSupport.getBlocker(thread) instanceof ForkJoinPool.ManagedBlocker;
    }

    int inputCounter() {
        return inputCounter.get();
    }

    @Nullable
    RunningEntity entity() {
        return entity;
    }

    private static void increment(AtomicInteger counter) {
        counter.lazySet(counter.getPlain() + 1);
    }
}
