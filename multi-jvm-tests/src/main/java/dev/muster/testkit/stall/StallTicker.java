package dev.muster.testkit.stall;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Detects stalls by waking a dedicated thread every 10 ms and measuring how late it runs. Anything that delays this
 * thread is assumed to delay the whole JVM or host. It uses about 0.1% of one processor.
 */
public final class StallTicker implements AutoCloseable {
    /** The shortest delay that is reported as a stall. */
    static final Duration STALL_THRESHOLD = Duration.ofMillis(100);

    private static final long PERIOD_NANOS = Duration.ofMillis(10).toNanos();
    private static final long HEARTBEAT_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

    /** Receives reports on the ticker's thread, and must not block. */
    public interface Listener {
        /** Called about five times per second while the thread runs. */
        void onHeartbeat(long nowNanos);

        /** Called when the thread, which was due at {@code startNanos}, ran {@code lengthNanos} late. */
        void onStall(long startNanos, long lengthNanos);
    }

    private final Listener listener;
    private final Thread thread;
    private volatile boolean isClosed;

    // Nothing depends on the priority. Where it has an effect, it keeps other threads of this JVM from distorting the
    // measurement.
    @SuppressWarnings("ThreadPriorityCheck")
    private StallTicker(Listener listener) {
        this.listener = listener;
        this.thread = new Thread(this::run, "muster-testkit ticker");
        thread.setDaemon(true);
        thread.setPriority(Thread.MAX_PRIORITY);
    }

    public static StallTicker start(Listener listener) {
        StallTicker ticker = new StallTicker(listener);
        ticker.thread.start();
        return ticker;
    }

    private void run() {
        long nextHeartbeatNanos = System.nanoTime();
        while (!isClosed) {
            long dueNanos = System.nanoTime() + PERIOD_NANOS;
            long nowNanos = sleepAndGetWakeTimeNanos(dueNanos);
            if (nowNanos - dueNanos >= STALL_THRESHOLD.toNanos()) {
                listener.onStall(dueNanos, nowNanos - dueNanos);
            }
            if (nowNanos - nextHeartbeatNanos >= 0) {
                nextHeartbeatNanos = nowNanos + HEARTBEAT_INTERVAL_NANOS;
                listener.onHeartbeat(nowNanos);
            }
        }
    }

    private long sleepAndGetWakeTimeNanos(long dueNanos) {
        long nowNanos = System.nanoTime();
        while (nowNanos - dueNanos < 0 && !isClosed) {
            LockSupport.parkNanos(dueNanos - nowNanos);
            nowNanos = System.nanoTime();
        }
        return nowNanos;
    }

    /** Signals the thread to stop, without waiting for it. */
    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(thread);
    }

    /** Stops the thread and waits up to {@code timeout} for it to exit. */
    public void closeAndJoin(Duration timeout) throws InterruptedException {
        close();
        thread.join(timeout.toMillis());
    }
}
