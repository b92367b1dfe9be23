package dev.muster.runtime.web;

import dev.muster.membership.threads.HandOffQueue;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The thread pool that reads requests for the JDK's HTTP server.
 *
 * <p>That server occupies a thread from the first byte of a request, even if the rest never arrives. To keep slow
 * clients from delaying others, the pool starts a new thread whenever none is idle, up to {@value #MAX_THREADS}. Once
 * requests have to queue, a shorter timeout evicts the slowest readers.
 */
final class RequestReaderPool implements Executor {
    static final int MAX_THREADS = 512;

    /**
     * How long a request may take to arrive, from its first byte. The JDK's own limit is a system property, which would
     * apply to every server in the JVM.
     */
    static final long READ_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The shorter limit that applies while other requests wait for a thread. */
    static final long READ_TIMEOUT_UNDER_LOAD_NANOS = TimeUnit.SECONDS.toNanos(1);

    static final int MAX_QUEUED_REQUESTS = 256;

    private static final ThreadLocal<Runnable> CURRENT_TASK = new ThreadLocal<>();

    private final HandOffQueue queue = new HandOffQueue();
    private final ThreadPoolExecutor threads;
    private final Map<Thread, Long> readStartNanosByThread = new ConcurrentHashMap<>();

    RequestReaderPool(ThreadFactory factory) {
        threads = new ThreadPoolExecutor(0, MAX_THREADS, 10, TimeUnit.SECONDS, queue, factory, this::enqueueOrReject);
    }

    /** The pool's rejection handler, which is called when all threads are busy. */
    private void enqueueOrReject(Runnable request, ThreadPoolExecutor pool) {
        if (pool.isShutdown() || queue.size() >= MAX_QUEUED_REQUESTS) {
            throw new RejectedExecutionException("too many requests are waiting to be read");
        }
        queue.enqueue(request);
    }

    @Override
    public void execute(Runnable exchange) {
        try {
            threads.execute(() -> runWithReadTimeout(exchange));
        } catch (OutOfMemoryError noThread) {
            // An Error would kill the server's only accept thread, whereas an exception just closes this connection.
            throw new RejectedExecutionException("the process cannot start another thread", noThread);
        }
    }

    private void runWithReadTimeout(Runnable exchange) {
        readStartNanosByThread.put(Thread.currentThread(), System.nanoTime());
        CURRENT_TASK.set(exchange);
        try {
            exchange.run();
        } finally {
            CURRENT_TASK.remove();
            markRequestRead();
        }
    }

    /** Returns the server's task that the current thread is running, or null if it is not reading a request. */
    static @Nullable Runnable currentTask() {
        return CURRENT_TASK.get();
    }

    /** Records that the current thread has read its complete request, so that the read timeout no longer applies. */
    void markRequestRead() {
        readStartNanosByThread.remove(Thread.currentThread());
    }

    /** Interrupts the threads whose request is overdue, which closes their connections. */
    void interruptOverdueReaders(long nowNanos) {
        long timeoutNanos = queue.hasBacklog() ? READ_TIMEOUT_UNDER_LOAD_NANOS : READ_TIMEOUT_NANOS;
        for (Thread thread : readStartNanosByThread.keySet()) {
            readStartNanosByThread.computeIfPresent(thread, (reader, sinceNanos) -> {
                if (nowNanos - sinceNanos <= timeoutNanos) {
                    return sinceNanos;
                }
                reader.interrupt();
                return null;
            });
        }
    }

    void close() {
        threads.shutdownNow();
    }
}
