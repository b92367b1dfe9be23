package dev.muster.entities.foundation.threads;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs short tasks on as few threads of a pool as keep up with them.
 *
 * <p>A frame passes through several actors on its way to or from a socket. An ordinary pool wakes a thread for each of
 * them, which costs more than the actor's work. Here a task waits for a worker that is already running, so one thread
 * carries the frame all the way. A task starts a worker only while fewer than {@code eagerWorkers} are running, and a
 * worker ends as soon as the queue is empty.
 *
 * <p>A task can still be slow or block, for example in an application's serializer. A new task therefore adds a worker,
 * up to one for each processor, if another has waited for a whole check interval. A monitor adds the rest, also when
 * no further task arrives. It checks rarely, because waking it for every frame would cost more than the frame, and it
 * ends when there are no tasks.
 *
 * <p>The queue needs no bound of its own, because an actor or a stream has at most one task in it. Thread safe.
 */
public final class CoalescingExecutor extends AbstractExecutorService {
    private static final int CHECKS_PER_MONITOR_INTERVAL = 200;

    private final ExecutorService pool;
    private final int busyWorkers;
    private final int eagerWorkers;
    private final int maxWorkers;
    private final long checkIntervalNanos;
    private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong submittedTasks = new AtomicLong();
    private final AtomicLong startedTasks = new AtomicLong();
    private final AtomicInteger workers = new AtomicInteger();
    private final AtomicBoolean isMonitoring = new AtomicBoolean();

    /** The time of the latest check, and the tasks that were submitted by then. A race only repeats a check. */
    private volatile long checkedNanos = System.nanoTime();

    private volatile long submittedAtCheck;

    /**
     * Creates an executor that owns {@code pool}.
     *
     * @param pool must start each task at once, which takes a thread for each worker and one for the monitor
     */
    public CoalescingExecutor(ExecutorService pool, int eagerWorkers, int maxWorkers, Duration checkInterval) {
        this.pool = pool;
        this.eagerWorkers = eagerWorkers;
        this.maxWorkers = maxWorkers;
        this.busyWorkers = Math.min(maxWorkers, Math.max(2, Runtime.getRuntime().availableProcessors()));
        this.checkIntervalNanos = checkInterval.toNanos();
    }

    @Override
    public void execute(Runnable task) {
        if (pool.isShutdown()) {
            throw new RejectedExecutionException("The executor has been shut down");
        }
        submittedTasks.incrementAndGet();
        queue.add(task);
        try {
            if (!tryStartWorker(eagerWorkers)) {
                addWorkerIfTasksWait();
                startMonitor();
            }
        } catch (RejectedExecutionException stopped) {
            if (queue.remove(task)) { // Otherwise a worker has taken it, and Pekko's retry would run it twice.
                throw stopped;
            }
        }
    }

    private boolean tryStartWorker(int limit) {
        if (!tryCountWorker(limit)) {
            return false;
        }
        pool.execute(this::work);
        return true;
    }

    private boolean tryCountWorker(int limit) {
        for (int count = workers.get(); count < limit; count = workers.get()) {
            if (workers.compareAndSet(count, count + 1)) {
                return true;
            }
        }
        return false;
    }

    private void work() {
        do {
            for (Runnable task = queue.poll(); task != null; task = queue.poll()) {
                startedTasks.incrementAndGet();
                runTask(task);
            }
            workers.decrementAndGet();
            // A task that was added just before the decrement has not started a worker.
        } while (!queue.isEmpty() && tryCountWorker(maxWorkers));
    }

    private static void runTask(Runnable task) {
        try {
            task.run();
        } catch (Throwable thrown) { // Pekko's handler decides whether the error is fatal.
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, thrown);
        }
        Thread.interrupted(); // An interrupt flag would close the socket that the next task writes to.
    }

    private void addWorkerIfTasksWait() {
        long nowNanos = System.nanoTime();
        if (nowNanos - checkedNanos >= checkIntervalNanos) {
            boolean hasWaitingTask = startedTasks.get() < submittedAtCheck;
            checkedNanos = nowNanos;
            submittedAtCheck = submittedTasks.get();
            if (hasWaitingTask) {
                tryStartWorker(busyWorkers);
            }
        }
    }

    private void startMonitor() {
        if (!isMonitoring.get() && isMonitoring.compareAndSet(false, true)) {
            pool.execute(this::monitor);
        }
    }

    private void monitor() {
        do {
            long submittedBefore;
            boolean isStalled = false;
            do {
                submittedBefore = submittedTasks.get();
                LockSupport.parkNanos((isStalled ? 1 : CHECKS_PER_MONITOR_INTERVAL) * checkIntervalNanos);
                if (pool.isShutdown()) {
                    return;
                }
                isStalled = startedTasks.get() < submittedBefore && workers.get() < maxWorkers;
                if (isStalled) {
                    addWorker();
                }
            } while (isStalled || submittedTasks.get() != submittedBefore);
            isMonitoring.set(false);
        } while (!queue.isEmpty() && isMonitoring.compareAndSet(false, true));
    }

    private void addWorker() {
        try {
            tryStartWorker(maxWorkers);
        } catch (RejectedExecutionException stopped) {
            // The pool has just been shut down. The running workers finish the queue.
        }
    }

    @Override
    public void shutdown() {
        pool.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
        List<Runnable> unstarted = List.copyOf(queue);
        queue.clear();
        pool.shutdownNow();
        return unstarted;
    }

    @Override
    public boolean isShutdown() {
        return pool.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return pool.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return pool.awaitTermination(timeout, unit);
    }
}
