package dev.muster.entities.foundation.threads;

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
}
