package dev.muster.sharding.foundation.threads;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;

/**
 * Runs user code that normally returns at once but may block. The pool has few threads, however busy the processors
 * are, and grows while tasks block, as that of the entities does. Its watchdog runs only while there is work.
 *
 * <p>It rejects nothing, not even after {@link #shutdown}, so the caller must limit the work in progress. Thread safe.
 */
public final class AdaptivePool implements Executor {
    private static final Logger LOG = OneLineLogger.of(AdaptivePool.class);
    private static final long SAMPLE_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

    private final EntityPool pool;
    private final int minThreads;
    private final Executor watchdog;
    private final AtomicBoolean isWatching = new AtomicBoolean();

    /** Creates a pool without threads. {@code maxThreads} tasks may block at once before the others have to wait. */
    public AdaptivePool(String name, int minThreads, int maxThreads, NodeThreads owner) {
        this.minThreads = minThreads;
        this.pool = new EntityPool(
                name,
                minThreads,
                maxThreads,
                owner,
                (thread, thrown) -> LOG.error("A task failed on thread [{}]", thread.getName(), thrown),
                owner.newElasticPool(owner.named(name + "-end"), maxThreads));
        this.watchdog = owner.newElasticPool(owner.named(name + "-watchdog"), 1);
    }

    @Override
    public void execute(Runnable task) {
        pool.execute(task);
        if (!isWatching.get() && isWatching.compareAndSet(false, true)) {
            watchdog.execute(this::watch);
        }
    }

    /** Lets the queued tasks run, and the threads end afterward. */
    public void shutdown() {
        pool.shutdown();
    }

    private void watch() {
        BlockingDetector detector = new BlockingDetector(thread -> {});
        long lastSampleNanos = System.nanoTime();
        do {
            LockSupport.parkNanos(SAMPLE_INTERVAL_NANOS);
            long nowNanos = System.nanoTime();
            pool.adjustTier(detector.sample(pool.threads(), nowNanos - lastSampleNanos));
            lastSampleNanos = nowNanos;
            isWatching.set(false); // Before the check, so that a task that arrives now is not missed.
        } while (needsWatching() && isWatching.compareAndSet(false, true));
    }

    private boolean needsWatching() {
        return !pool.isShutdown() && (pool.currentTierSize() > minThreads || !pool.isQuiescent());
    }
}
