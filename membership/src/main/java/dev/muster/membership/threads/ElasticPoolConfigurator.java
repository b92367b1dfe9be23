package dev.muster.membership.threads;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;
import org.apache.pekko.dispatch.MonitorableThreadFactory;

/**
 * Gives a Pekko dispatcher an {@link ElasticPool} of the size in its {@code thread-pool-executor} section. Pekko loads this
 * class by the name in the dispatcher's {@code executor} setting.
 *
 * <p>Pekko's own pool starts a thread for each task until it is full, even if one is idle. The submitter waits until the
 * new thread runs, which takes seconds on a saturated machine, and the submitter may be the actor that renews the lease.
 */
public final class ElasticPoolConfigurator extends ExecutorServiceConfigurator {
    private final int maxThreads;
    private final Duration idleTimeout;

    public ElasticPoolConfigurator(Config config, DispatcherPrerequisites prerequisites) {
        super(config, prerequisites);
        this.maxThreads = config.getInt("thread-pool-executor.fixed-pool-size");
        this.idleTimeout = config.getDuration("thread-pool-executor.keep-alive-time");
    }

    @Override
    public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threadFactory) {
        ThreadFactory threads = nameAfterDispatcher(id, threadFactory);
        return () -> new ElasticPool(threads, maxThreads, idleTimeout);
    }

    /** Returns a factory whose threads have the names that Pekko's own executors would give them. */
    public static ThreadFactory nameAfterDispatcher(String id, ThreadFactory threadFactory) {
        return threadFactory instanceof MonitorableThreadFactory pekkoThreads
                ? pekkoThreads.withName(pekkoThreads.name() + "-" + id)
                : threadFactory;
    }
}
