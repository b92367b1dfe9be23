package dev.muster.sharding.testkit.simulation;

import com.typesafe.config.Config;
import dev.muster.entities.foundation.threads.NonClosingExecutor;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;

/** Makes a Pekko dispatcher run its tasks on the actor system's {@link VirtualScheduler}. */
public final class VirtualExecutorConfigurator extends ExecutorServiceConfigurator {
    private final Executor loop;

    /** Pekko calls this constructor, and requires its signature. */
    public VirtualExecutorConfigurator(Config config, DispatcherPrerequisites prerequisites) {
        super(config, prerequisites);
        this.loop = (VirtualScheduler) prerequisites.scheduler();
    }

    @Override
    public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
        return () -> new NonClosingExecutor(loop);
    }
}
