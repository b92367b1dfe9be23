package dev.muster.entities.foundation.threads;

import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs entities on few threads while handlers return quickly, and on many while they block.
 *
 * <p>A fork-join pool with about one thread per core is the fastest way to run short handlers, but it cannot be resized
 * on JDK 17 and does not notice a thread that blocks in I/O. So there are several pools, called tiers, each four times
 * the size of the one before: by default 8, 32, 128 and 256 threads. New tasks go to the current tier. When more than
 * half of its threads are blocked, the next tier becomes current and takes over the queued tasks. Once the blocking has
 * ended, the pool steps back down. A tier starts threads only on demand, so an unused one costs nothing.
 *
 * <p>A handler's parallel stream forks its subtasks into the current tier, and they move to the next one like any other
 * task. The JDK splits a stream according to {@link ForkJoinPool#getParallelism}, so in a large tier a single stream
 * would have enough subtasks to block every thread. All tiers therefore report the same small parallelism.
 *
 * <p>{@link #execute} is thread safe. Only the watchdog calls {@link #adjustTier} and {@link #awaitWork}.
 */
final class EntityPool implements Executor {
    private static final int GROWTH_FACTOR = 4;
    private static final int CALM_SAMPLES_BEFORE_SHRINKING = 200;

    /** A fork-join pool replaces a thread that waits for a {@code CompletableFuture}, as {@code await} does. */
    private static final int MAX_SPARE_THREADS = 4096;

    /** The JDK aims for four subtasks per thread, and halving a stream of known size can yield twice as many. */
    private static final int MAX_SUBTASKS_PER_THREAD = 8;

    private final List<Tier> tiers = new ArrayList<>();
    private final Queue<ThreadProgress> threads = new ConcurrentLinkedQueue<>();
    private final AtomicInteger threadNumbers = new AtomicInteger();
    private final String name;
    private final NodeThreads owner;
    private final Executor afterShutdown;

    /** Limits the subtasks of one stream to half of the largest tier. */
    private final int streamParallelism;

    private final AtomicReference<@Nullable Thread> sleepingWatchdog = new AtomicReference<>();

    private volatile Tier current;
    private int highestUsedTier;
    private int calmSamples;

    /**
     * Creates the pool, which starts threads only on demand.
     *
     * @param exceptionHandler receives any exception that a task throws
     * @param afterShutdown runs the tasks that arrive after {@link #shutdown}
     */
    EntityPool(
            String name,
            int minThreads,
            int maxThreads,
            NodeThreads owner,
            Thread.UncaughtExceptionHandler exceptionHandler,
            Executor afterShutdown) {
        this.name = name;
        this.owner = owner;
        this.afterShutdown = afterShutdown;
        this.streamParallelism = Math.max(1, Math.min(minThreads, maxThreads / 2 / MAX_SUBTASKS_PER_THREAD));
        for (int size = minThreads; size < maxThreads; size *= GROWTH_FACTOR) {
            tiers.add(new Tier(tiers.size(), size, exceptionHandler));
        }
        tiers.add(new Tier(tiers.size(), Math.max(minThreads, maxThreads), exceptionHandler));
        this.current = tiers.get(0);
    }

    @Override
    public void execute(Runnable work) {
        try {
            current.execute(new Task(work));
        } catch (RejectedExecutionException stopped) {
            afterShutdown.execute(work);
        }
        if (sleepingWatchdog.get() != null) {
            LockSupport.unpark(sleepingWatchdog.getAndSet(null));
        }
    }

    /**
     * Parks the calling thread until the next task arrives, if the pool is idle and has shrunk to its first tier. May
     * return early.
     */
    void awaitWork(Duration timeout) {
        if (isAtRest()) { // Checking twice spares the callers of a busy pool from ever seeing a sleeping watchdog.
            sleepingWatchdog.set(Thread.currentThread());
            if (isAtRest()) {
                LockSupport.parkNanos(timeout.toNanos());
            }
            sleepingWatchdog.set(null);
        }
    }

    /** A fork-join pool may count as quiescent while a thread is in a managed block, as in {@code await}. */
    private boolean isAtRest() {
        return current.index == 0 && isQuiescent() && threads.stream().allMatch(ThreadProgress::isIdle);
    }

    /** Returns the live threads. */
    Collection<ThreadProgress> threads() {
        return threads;
    }

    int currentTierSize() {
        return current.size;
    }

    /** Returns whether any task waits for a thread. */
    boolean hasQueuedTasks() {
        Tier tier = current;
        return tier.hasQueuedSubmissions() || tier.getQueuedTaskCount() > 0;
    }

    /** Returns whether no task is queued or running. */
    boolean isQuiescent() {
        return tiers.subList(0, highestUsedTier + 1).stream()
                .allMatch(tier -> tier.isQuiescent() && !tier.hasQueuedSubmissions());
    }

    boolean isShutdown() {
        return current.isShutdown();
    }

    /** Chooses the tier, given the threads that are blocked in the latest sample. */
    synchronized void adjustTier(List<ThreadProgress> blocked) {
        if (isShutdown()) {
            return; // No tier would accept the queued tasks.
        }
        int index = current.index;
        long blockedInCurrent =
                blocked.stream().filter(thread -> thread.tier == index).count();
        boolean fitsLowerTier = index > 0 && blocked.size() <= tiers.get(index - 1).size / GROWTH_FACTOR;
        calmSamples = fitsLowerTier ? calmSamples + 1 : 0;
        if (blockedInCurrent > currentTierSize() / 2 && index + 1 < tiers.size()) {
            current = tiers.get(index + 1);
            highestUsedTier = Math.max(highestUsedTier, index + 1);
        } else if (calmSamples >= CALM_SAMPLES_BEFORE_SHRINKING) {
            current = tiers.get(index - 1);
            calmSamples = 0;
        }
        // This runs on every sample, because a caller may have read the previous tier long before it submits its task.
        for (Tier tier : tiers.subList(0, highestUsedTier + 1)) {
            if (tier != current) {
                tier.moveQueuedTasksTo(current);
            }
        }
    }

    /** Lets the queued tasks run, and the threads end afterward. */
    synchronized void shutdown() {
        tiers.forEach(ForkJoinPool::shutdown);
    }

    private final class Tier extends ForkJoinPool {
        private final int index;
        private final int size;

        Tier(int index, int size, Thread.UncaughtExceptionHandler exceptionHandler) {
            super(
                    size,
                    pool -> new PoolThread(pool, index),
                    exceptionHandler,
                    /* asyncMode= */ true,
                    size,
                    size + MAX_SPARE_THREADS,
                    /* minimumRunnable= */ 1,
                    /* saturate= */ pool -> true,
                    index == 0 ? 10 : 1, // Before JDK 22, only one idle thread ends per keep-alive time.
                    TimeUnit.SECONDS);
            this.index = index;
            this.size = size;
        }

        /** Determines how finely parallel streams are split. The pool itself does not call this method. */
        @Override
        public int getParallelism() {
            return streamParallelism;
        }

        void moveQueuedTasksTo(Tier target) {
            List<ForkJoinTask<?>> queued = new ArrayList<>();
            drainTasksTo(queued);
            queued.forEach(target::execute);
        }
    }

    private final class PoolThread extends ForkJoinWorkerThread {
        private final int tier;

        PoolThread(ForkJoinPool pool, int tier) {
            super(pool);
            this.tier = tier;
            setName(name + "-" + threadNumbers.incrementAndGet());
            setContextClassLoader(owner.classLoader());
        }

        @Override
        @SuppressWarnings("DoNotCall") // The inherited body is meant to run on this thread.
        public void run() {
            ThreadProgress progress = new ThreadProgress(EntityPool.this, tier);
            progress.bindToCurrentThread();
            threads.add(progress);
            try {
                owner.runCounted(super::run);
            } finally {
                threads.remove(progress);
            }
        }
    }

    @SuppressWarnings("serial") // Never serialized.
    private static final class Task extends ForkJoinTask<@Nullable Void> {
        private final Runnable work;

        Task(Runnable work) {
            this.work = work;
        }

        @Override
        protected boolean exec() {
            try {
                ThreadProgress progress = ThreadProgress.current();
                if (progress == null) {
                    work.run();
                } else {
                    progress.run(work);
                }
            } catch (Throwable thrown) { // The task is never joined, so the failure would be lost.
                Thread thread = Thread.currentThread();
                thread.getUncaughtExceptionHandler().uncaughtException(thread, thrown);
            }
            Thread.interrupted(); // A handler's interrupt flag must not reach the next entity.
            return false; // No thread waits for the completion, and publishing it costs an atomic operation.
        }

        @Override
        public @Nullable Void getRawResult() {
            return null;
        }

        @Override
        protected void setRawResult(@Nullable Void none) {}
    }
}
