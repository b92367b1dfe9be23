package dev.muster.sharding.foundation.threads;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.dispatch.Dispatcher;
import org.apache.pekko.dispatch.Dispatchers;
import org.apache.pekko.dispatch.MessageDispatcher;
import org.apache.pekko.dispatch.MessageDispatcherConfigurator;
import scala.concurrent.duration.Duration;

/** A Pekko dispatcher on the entity pool, for actors that run user code. */
final class PoolDispatcher extends MessageDispatcherConfigurator {
    private final MessageDispatcher dispatcher;

    PoolDispatcher(String id, Dispatchers dispatchers, Executor pool) {
        super(dispatchers.defaultDispatcherConfig(), dispatchers.prerequisites());
        this.dispatcher = new Dispatcher(
                this,
                id,
                dispatchers.defaultDispatcherConfig().getInt("throughput"),
                Duration.Zero(),
                (name, threadFactory) -> () -> new NonClosingExecutor(pool),
                Duration.create(1, TimeUnit.SECONDS));
    }

    @Override
    public MessageDispatcher dispatcher() {
        return dispatcher;
    }

    /**
     * Ignores shutdown. Pekko shuts an executor down when its last actor has stopped, but the pool is still running
     * entities then.
     */
    private static final class NonClosingExecutor extends AbstractExecutorService {
        private final Executor pool;

        NonClosingExecutor(Executor pool) {
            this.pool = pool;
        }

        @Override
        public void execute(Runnable work) {
            pool.execute(work);
        }

        @Override
        public void shutdown() {}

        @Override
        public List<Runnable> shutdownNow() {
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }
}
