package dev.muster.sharding.threads;

import com.typesafe.config.Config;
import dev.muster.entities.foundation.threads.CoalescingExecutor;
import dev.muster.membership.threads.ElasticPoolConfigurator;
import java.time.Duration;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;
import org.apache.pekko.dispatch.ThreadPoolConfig;

/**
 * Gives a Pekko dispatcher a {@link CoalescingExecutor} with as many threads as its {@code fork-join-executor} section
 * specifies. Pekko loads this class by the name in the dispatcher's {@code executor} setting.
 *
 * <p>The threads come from a cached thread pool, which starts every task at once. A fork-join pool may leave a task to
 * a thread that is already running, and the monitor's thread would never get to it.
 */
public final class CoalescingExecutorConfigurator extends ExecutorServiceConfigurator {
    /** Waking a second thread pays off only if a processor is likely to be free for it. */
    private static final int PROCESSORS_PER_EAGER_WORKER = 4;

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(1);
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(30);

    private final int maxWorkers;

    public CoalescingExecutorConfigurator(Config config, DispatcherPrerequisites prerequisites) {
        super(config, prerequisites);
        Config pool = config.getConfig("fork-join-executor");
        int threads = ThreadPoolConfig.scaledPoolSize(
                pool.getInt("parallelism-min"), pool.getDouble("parallelism-factor"), pool.getInt("parallelism-max"));
        if (threads < 2) {
            throw new IllegalArgumentException(
                    config.getString("id") + ".fork-join-executor must have at least 2 threads, was " + threads);
        }
        this.maxWorkers = threads - 1; // One thread runs the monitor.
    }

    @Override
    public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threadFactory) {
        ThreadFactory threads = ElasticPoolConfigurator.nameAfterDispatcher(id, threadFactory);
        int processors = Runtime.getRuntime().availableProcessors();
        int eagerWorkers = Math.min(maxWorkers, Math.max(1, processors / PROCESSORS_PER_EAGER_WORKER));
        return () -> new CoalescingExecutor(
                new ThreadPoolExecutor(
                        0,
                        Integer.MAX_VALUE,
                        KEEP_ALIVE.toNanos(),
                        TimeUnit.NANOSECONDS,
                        new SynchronousQueue<>(),
                        threads),
                eagerWorkers,
                maxWorkers,
                CHECK_INTERVAL);
    }
}
