package dev.muster.testkit.stall;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Wakes every 10 ms in a thread of its own and tells how late that was: what holds this thread up holds up the JVM, or the
 * machine. Costs about a thousandth of a processor.
 */
public final class StallTicker implements AutoCloseable {
    /** The least lateness that is told. */
    static final Duration STALL_THRESHOLD = Duration.ofMillis(100);

    private static final long PERIOD_NANOS = Duration.ofMillis(10).toNanos();
    private static final long HEARTBEAT_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

    /** Told by the ticker's thread; must not wait. */
    public interface Listener {
        /** The thread runs; about five times a second. */
        void onHeartbeat(long nowNanos);

        /** The thread ran {@code lengthNanos} later than it should have, at {@code startNanos}. */
        void onStall(long startNanos, long lengthNanos);
    }

    private final Listener listener;
    private final Thread thread;
    private volatile boolean isClosed;

    @SuppressWarnings("ThreadPriorityCheck") // nothing relies on it; where it works, what is measured is the machine's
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
            long nowNanos = sleepUntil(dueNanos);
            if (nowNanos - dueNanos >= STALL_THRESHOLD.toNanos()) {
                listener.onStall(dueNanos, nowNanos - dueNanos);
            }
            if (nowNanos - nextHeartbeatNanos >= 0) {
                nextHeartbeatNanos = nowNanos + HEARTBEAT_INTERVAL_NANOS;
                listener.onHeartbeat(nowNanos);
            }
        }
    }

    private long sleepUntil(long dueNanos) {
        long nowNanos = System.nanoTime();
        while (nowNanos - dueNanos < 0 && !isClosed) {
            LockSupport.parkNanos(dueNanos - nowNanos);
            nowNanos = System.nanoTime();
        }
        return nowNanos;
    }

    /** Ends soon; does not wait for that. */
    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(thread);
    }

    /** Ends, and waits for that, but not longer than {@code timeout}. */
    public void closeAndJoin(Duration timeout) throws InterruptedException {
        close();
        thread.join(timeout.toMillis());
    }
}
