package dev.muster.runtime.view;

import dev.muster.persistence.reading.StoreReader.IdPage;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ViewStore;
import dev.muster.sharding.bridge.CommittedStates;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** What views need from the node that runs them, which is a real node or a simulated one. */
interface ViewHost extends LoadLimiter.Host {

    boolean hasLease();

    ViewStore store();

    ChangeLog changeLog();

    CommittedStates statesOf(TableName table);

    /** Returns blocking access to the entities' data, for tasks of {@link #loadThreads}. */
    CommittedStates.Source source();

    CompletableFuture<IdPage> listIds(String entityType, IdSource source, Optional<String> cursor, int limit);

    /** Runs the loads of one view, which block. It may reject a task if too many are running. */
    Executor loadThreads(String view);

    /** Runs the application's callbacks and subscribers, which may block. */
    Executor callbackThreads();

    /** Completes, on the {@link #executor}, when it is worth reading a table again. */
    CompletableFuture<?> whenMayHaveChanged(ViewStore.Table seen);
}
