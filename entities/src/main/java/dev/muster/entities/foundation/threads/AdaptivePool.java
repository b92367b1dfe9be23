package dev.muster.entities.foundation.threads;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;

/**
 * Runs user code that normally returns at once but may block. The pool has few threads, however busy the processors
 * are, and grows while tasks block. Tasks start in the order of their submission. Its watchdog runs only while there is work.
 *
 * <p>It rejects nothing, not even after {@link #shutdown}, so the caller must limit the work in progress. Thread safe.
 */
public final class AdaptivePool implements Executor {
    private static final Logger LOG = OneLineLogger.of(AdaptivePool.class);
    private static final long SAMPLE_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

    /** A thread that is waiting in so many successive samples counts as blocked, even if each wait is short. */
    private static final int SAMPLES_OF_SHORT_WAITS = 3;

    private final EntityPool pool;

    /** A fork-join worker prefers the tasks that it has submitted itself, so only this queue keeps their order. */
    private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();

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
        queue.add(task);
        pool.execute(() -> queue.remove().run());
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
        Map<ThreadProgress, Integer> waitingSamples = Map.of();
        long lastSampleNanos = System.nanoTime();
        do {
            LockSupport.parkNanos(SAMPLE_INTERVAL_NANOS);
            long nowNanos = System.nanoTime();
            Set<ThreadProgress> blocked = new HashSet<>(detector.sample(pool.threads(), nowNanos - lastSampleNanos));
            waitingSamples = countWaitingSamples(waitingSamples);
            waitingSamples.forEach((thread, count) -> {
                if (count >= SAMPLES_OF_SHORT_WAITS) {
                    blocked.add(thread);
                }
            });
            pool.adjustTier(List.copyOf(blocked));
            lastSampleNanos = nowNanos;
            isWatching.set(false); // Before the check, so that a task that arrives now is not missed.
        } while (needsWatching() && isWatching.compareAndSet(false, true));
    }

    /** Returns in how many successive samples each thread was waiting while other tasks were queued. */
    private Map<ThreadProgress, Integer> countWaitingSamples(Map<ThreadProgress, Integer> previous) {
        Map<ThreadProgress, Integer> counts = new HashMap<>();
        for (ThreadProgress thread : pool.threads()) {
            if (!queue.isEmpty() && BlockingDetector.isWaitingInTask(thread)) {
                counts.put(thread, previous.getOrDefault(thread, 0) + 1);
            }
        }
        return counts;
    }

    private boolean needsWatching() {
        return !pool.isShutdown() && (pool.currentTierSize() > minThreads || !pool.isQuiescent());
    }
}
