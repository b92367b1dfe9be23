package dev.muster.entities.foundation.threads;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Lends a pool to a Pekko dispatcher, and ignores shutdown. Pekko shuts an executor down when its last actor has
 * stopped, but the pool is still running entities then.
 */
public final class NonClosingExecutor extends AbstractExecutorService {
    private final Executor pool;

    public NonClosingExecutor(Executor pool) {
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
