package dev.muster.runtime.web;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads that read requests. The JDK's server gives one to each request that has begun, also to one of which no more comes. So a request
 * that finds no idle thread gets a new one, up to {@value #MAX_THREADS}; where others wait for a thread, those that have read for longest make way.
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

    private final HandOffQueue queue = new HandOffQueue();
    private final ThreadPoolExecutor threads;
    private final Map<Thread, Long> readStartNanosByThread = new ConcurrentHashMap<>();

    /** Takes only what an idle thread takes at once, as a pool starts a further thread only when its queue refuses. */
    private static final class HandOffQueue extends LinkedTransferQueue<Runnable> {
        @Override
        public boolean offer(Runnable request) {
            return tryTransfer(request);
        }
    }

    RequestReaderPool(ThreadFactory factory) {
        threads = new ThreadPoolExecutor(0, MAX_THREADS, 10, TimeUnit.SECONDS, queue, factory, this::enqueueOrReject);
    }

    /** All threads are taken. */
    private void enqueueOrReject(Runnable request, ThreadPoolExecutor pool) {
        if (pool.isShutdown() || queue.size() >= MAX_QUEUED_REQUESTS) {
            throw new RejectedExecutionException("too many requests are waiting to be read");
        }
        queue.put(request);
    }

    @Override
    public void execute(Runnable exchange) {
        try {
            threads.execute(() -> runWithReadTimeout(exchange));
        } catch (OutOfMemoryError noThread) {
            // An error would end the server's only thread that accepts; after an exception it closes one connection.
            throw new RejectedExecutionException("the process cannot start another thread", noThread);
        }
    }

    private void runWithReadTimeout(Runnable exchange) {
        readStartNanosByThread.put(Thread.currentThread(), System.nanoTime());
        try {
            exchange.run();
        } finally {
            markRequestRead();
        }
    }

    /** The request of this thread is here; from now on it is not interrupted. */
    void markRequestRead() {
        readStartNanosByThread.remove(Thread.currentThread());
    }

    /** Blocks a thread until its response has ended. Meanwhile it does not count toward {@link #MAX_THREADS}. */
    void awaitResponse(CountDownLatch ended) throws InterruptedException {
        adjustMaxThreads(1);
        try {
            ended.await();
        } finally {
            adjustMaxThreads(-1);
        }
    }

    private synchronized void adjustMaxThreads(int delta) {
        threads.setMaximumPoolSize(threads.getMaximumPoolSize() + delta);
    }

    /** Interrupts the threads whose request is overdue, which closes their connections. */
    void interruptOverdueReaders(long nowNanos) {
        long timeoutNanos = queue.isEmpty() ? READ_TIMEOUT_NANOS : READ_TIMEOUT_UNDER_LOAD_NANOS;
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
