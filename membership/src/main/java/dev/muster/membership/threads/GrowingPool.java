package dev.muster.membership.threads;

import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks on a few threads, and replaces each thread whose task takes long. An {@link ElasticPool} would start a
 * thread for every task of a burst. Tasks must not throw. Thread safe.
 */
final class GrowingPool implements Executor {
    /** How many tasks may block at once before the others have to wait. */
    private static final int MAX_THREADS = 1024;

    private static final int MAX_UNBLOCKED_THREADS = 16;
    private static final Duration BLOCKED_AFTER = Duration.ofMillis(50);

    private final Executor threads;
    private final Executor later;

    @GuardedBy("this")
    private final Queue<Runnable> queue = new ArrayDeque<>();

    /** The workers that have not been replaced. */
    @GuardedBy("this")
    private final Set<Worker> unblocked = new HashSet<>();

    @GuardedBy("this")
    private int workerCount;

    @GuardedBy("this")
    private boolean isCheckScheduled;

    private static final class Worker {
        long taskStartNanos = System.nanoTime();
    }

    GrowingPool(NodeThreads owner, String name) {
        this.threads = owner.newElasticPool(owner.numbered(name), MAX_THREADS);
        this.later = owner.delayed(BLOCKED_AFTER);
    }

    @Override
    public synchronized void execute(Runnable task) {
        queue.add(task);
        startWorkers(1);
    }

    @GuardedBy("this")
    private void startWorkers(int wanted) {
        int count = Math.min(wanted, Math.min(MAX_UNBLOCKED_THREADS - unblocked.size(), MAX_THREADS - workerCount));
        for (int started = 0; started < count; started++) {
            Worker worker = new Worker();
            threads.execute(() -> work(worker));
            unblocked.add(worker);
            workerCount++;
        }
        if (count < wanted && workerCount < MAX_THREADS && !isCheckScheduled) {
            isCheckScheduled = true;
            later.execute(this::replaceBlockedWorkers);
        }
    }

    private synchronized void replaceBlockedWorkers() {
        isCheckScheduled = false;
        long nowNanos = System.nanoTime();
        unblocked.removeIf(worker -> nowNanos - worker.taskStartNanos >= BLOCKED_AFTER.toNanos());
        startWorkers(queue.size());
    }

    private void work(Worker worker) {
        for (Runnable task = takeOrRetire(worker); task != null; task = takeOrRetire(worker)) {
            task.run();
            Thread.interrupted(); // A task may have left the flag set.
        }
    }

    private synchronized @Nullable Runnable takeOrRetire(Worker worker) {
        unblocked.remove(worker);
        Runnable task = unblocked.size() < MAX_UNBLOCKED_THREADS ? queue.poll() : null;
        if (task == null) {
            workerCount--;
            startWorkers(queue.size()); // At the maximum size, no check was scheduled.
        } else {
            worker.taskStartNanos = System.nanoTime();
            unblocked.add(worker);
        }
        return task;
    }
}
