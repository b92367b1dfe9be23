package dev.muster.entities.foundation.threads;

import com.typesafe.config.Config;
import org.apache.pekko.dispatch.ThreadPoolConfig;

/** Reads the size of Pekko's default dispatcher, with which applications also size the entity pool. */
final class DefaultDispatcherSize {
    private static final String PATH = "pekko.actor.default-dispatcher";

    /** Stands for an unbounded executor, and leaves room for spare threads below the limit of a fork-join pool. */
    static final int MAX_THREADS = 16_384;

    private DefaultDispatcherSize() {}

    /** Returns the number of threads for handlers that do not block. */
    static int parallelism(Config config) {
        return scaledSize(config.getConfig(PATH), "fork-join-executor.parallelism");
    }

    /** Returns how many tasks could block at once on the configured executor. */
    static int maxThreads(Config config) {
        Config dispatcher = config.getConfig(PATH);
        String executor = dispatcher.getString("executor");
        if (executor.equals("default-executor")) {
            executor = dispatcher.getString("default-executor.fallback");
        }
        int threads = switch (executor) {
            case "thread-pool-executor" -> threadPoolSize(dispatcher.getConfig(executor));
            case "fork-join-executor" ->
                dispatcher.getBoolean(executor + ".virtualize") ? MAX_THREADS : parallelism(config);
            case "affinity-pool-executor" -> scaledSize(dispatcher, executor + ".parallelism");
            case "virtual-thread-executor" -> MAX_THREADS;
            default -> parallelism(config);
        };
        return Math.min(threads, MAX_THREADS);
    }

    /** A thread pool grows beyond its core size only if its queue is bounded. */
    private static int threadPoolSize(Config pool) {
        if (!pool.getString("fixed-pool-size").equals("off")) {
            return pool.getInt("fixed-pool-size");
        }
        int core = scaledSize(pool, "core-pool-size");
        return pool.getInt("task-queue-size") > 0 ? Math.max(core, scaledSize(pool, "max-pool-size")) : core;
    }

    private static int scaledSize(Config config, String prefix) {
        return ThreadPoolConfig.scaledPoolSize(
                config.getInt(prefix + "-min"), config.getDouble(prefix + "-factor"), config.getInt(prefix + "-max"));
    }
}
