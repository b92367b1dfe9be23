package dev.muster.runtime.view;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.foundation.threads.SubscriberThreads;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.NodeLease;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.reading.StoreReader.IdPage;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ViewStore;
import dev.muster.sharding.bridge.CommittedStates;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/** Runs views on a real node. Thread safe. */
final class NodeViewHost implements ViewHost {
    /** For one view. It leaves room for included entities, and for calls that have timed out and never return. */
    private static final int MAX_LOAD_THREADS = 1024;

    private static final Duration BUSY_TIME = Duration.ofMillis(250);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final ActorSystem system;
    private final NodeThreads threads;
    private final DatabaseStore entities;
    private final ViewStore rows;
    private final CommittedStates.Source source;
    private final ExecutorService pool;

    @GuardedBy("this")
    private long seenWork;

    @GuardedBy("this")
    private long busyUntilNanos = System.nanoTime();

    NodeViewHost(ActorSystem system, DatabaseStore entities, ViewStore rows) {
        this.system = system;
        this.threads = NodeThreads.of(system);
        this.entities = entities;
        this.rows = rows;
        this.source = new ReaderSource(entities);
        this.pool = threads.newElasticPool(threads.numbered("muster-view-load"), Integer.MAX_VALUE);
        system.registerOnTermination((Runnable) pool::shutdownNow);
    }

    @Override
    public Platform platform() {
        return Platform.of(system);
    }

    @Override
    public synchronized boolean isServingRequests() {
        long work = ShardingStats.of(system).foregroundWork.sum();
        long nowNanos = System.nanoTime();
        if (work != seenWork) {
            seenWork = work;
            busyUntilNanos = nowNanos + BUSY_TIME.toNanos();
        }
        return nowNanos - busyUntilNanos < 0;
    }

    @Override
    public boolean hasLease() {
        return NodeLease.of(Adapter.toTyped(system)).isValid();
    }

    @Override
    public ViewStore store() {
        return rows;
    }

    @Override
    public ChangeLog changeLog() {
        return entities.changeLog();
    }

    @Override
    public CommittedStates statesOf(TableName table) {
        return StoredEntityInspectors.of(system).forType(table.entityType()).committedStates();
    }

    @Override
    public CommittedStates.Source source() {
        return source;
    }

    @Override
    public CompletableFuture<IdPage> listIds(String entityType, IdSource table, Optional<String> cursor, int limit) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try (StoreReader reader = entities.openReader()) {
                        return reader.listIds(entityType, table, cursor, limit);
                    }
                },
                pool);
    }

    @Override
    public Executor executor() {
        return system.getDispatcher();
    }

    /** All views share the idle threads, but the blocked ones of each view are counted separately. */
    @Override
    public Executor loadThreads(String view) {
        Semaphore free = new Semaphore(MAX_LOAD_THREADS);
        return task -> {
            if (!free.tryAcquire()) {
                throw new RejectedExecutionException("the view [" + view + "] has " + MAX_LOAD_THREADS + " threads");
            }
            pool.execute(() -> {
                try {
                    task.run();
                } finally {
                    free.release();
                }
            });
        };
    }

    @Override
    public Executor callbackThreads() {
        return SubscriberThreads.of(system);
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        threads.delayedUnlessClosed(delay, executor()).execute(task);
    }

    @Override
    public CompletableFuture<?> whenMayHaveChanged(ViewStore.Table seen) {
        CompletableFuture<Void> due = new CompletableFuture<>();
        schedule(POLL_INTERVAL, () -> due.complete(null));
        return due;
    }
}
