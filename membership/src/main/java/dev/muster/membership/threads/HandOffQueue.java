package dev.muster.membership.threads;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The queue of a {@link ThreadPoolExecutor} without core threads that should grow before it queues. Such a pool starts a
 * thread only when its queue refuses a task, so {@link #offer} accepts one only if an idle thread will take it.
 *
 * <p>A {@code LinkedTransferQueue} can do the same, but on JDK 17 its timed poll may spin forever after an earlier poll
 * was interrupted or has timed out.
 */
@SuppressWarnings("serial") // Never serialized.
public final class HandOffQueue extends LinkedBlockingQueue<Runnable> {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition taskAdded = lock.newCondition();
    private int idleThreads;

    @Override
    public boolean offer(Runnable task) {
        lock.lock();
        try {
            boolean hasIdleThread = size() < idleThreads;
            if (hasIdleThread) {
                enqueue(task);
            }
            return hasIdleThread;
        } finally {
            lock.unlock();
        }
    }

    /** Adds a task whether or not a thread is idle. The pool's rejection handler calls this at the maximum size. */
    public void enqueue(Runnable task) {
        lock.lock();
        try {
            super.offer(task);
            taskAdded.signal();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public @Nullable Runnable poll(long timeout, TimeUnit unit) throws InterruptedException {
        lock.lock();
        idleThreads++;
        try {
            Runnable task = poll();
            for (long nanos = unit.toNanos(timeout); task == null && nanos > 0; task = poll()) {
                nanos = taskAdded.awaitNanos(nanos);
            }
            return task;
        } finally {
            idleThreads--;
            lock.unlock();
        }
    }
}
