package dev.muster.runtime.view;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.view.ViewStore.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Polls the catalog entry of a view's table, with one query for everything on this node that waits for it, and only
 * while something does. Thread safe.
 */
final class TableMonitor {
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private record Waiter(Predicate<Table> condition, CompletableFuture<Table> result) {}

    private final ViewHost host;
    private final TableName name;

    @GuardedBy("this")
    private final List<Waiter> waiters = new ArrayList<>();

    @GuardedBy("this")
    private boolean isPolling;

    private volatile @Nullable Table readyTable;
    private volatile @Nullable Throwable lastFailure;

    TableMonitor(ViewHost host, TableName name) {
        this.host = host;
        this.name = name;
    }

    /** Returns the table if it was ready when last seen, and otherwise null. It may have been retired since. */
    @Nullable
    Table readyTable() {
        return readyTable;
    }

    synchronized void onRetired(Table table) {
        Table known = readyTable;
        if (known != null && known.id() == table.id()) {
            readyTable = null;
        }
    }

    /** Returns why the last poll has failed, if it has. */
    Optional<Throwable> lastFailure() {
        return Optional.ofNullable(lastFailure);
    }

    /** Completes when a poll finds the table ready and meeting a condition. Complete the future to stop waiting. */
    synchronized CompletableFuture<Table> whenReady(Predicate<Table> condition) {
        Table known = readyTable;
        if (known != null && condition.test(known)) {
            return CompletableFuture.completedFuture(known);
        }
        Waiter waiter = new Waiter(condition, new CompletableFuture<>());
        waiters.add(waiter);
        if (!isPolling) {
            isPolling = true;
            host.executor().execute(this::poll);
        }
        return waiter.result();
    }

    /** Ends all waits, because the node has stopped. */
    void cancelWaits() {
        List<Waiter> current;
        synchronized (this) {
            current = List.copyOf(waiters);
        }
        current.forEach(waiter -> waiter.result().cancel(false));
    }

    private void poll() {
        synchronized (this) {
            waiters.removeIf(waiter -> waiter.result().isDone());
            isPolling = !waiters.isEmpty();
            if (!isPolling) {
                return;
            }
        }
        CompletableFuture<?> unused = CompletableFuture.completedFuture(true)
                .thenCompose(now -> host.store().open(name.text()))
                .whenCompleteAsync(
                        (table, failure) -> {
                            lastFailure = failure == null ? null : Failures.unwrap(failure);
                            if (failure == null) {
                                onPolled(table);
                            } else {
                                host.schedule(RETRY_DELAY, this::poll);
                            }
                        },
                        host.executor());
    }

    private void onPolled(Table table) {
        List<Waiter> current;
        synchronized (this) {
            readyTable = table.progress().isReady() ? table : null;
            current = List.copyOf(waiters);
        }
        for (Waiter waiter : current) {
            if (table.progress().isReady() && waiter.condition().test(table)) {
                waiter.result().complete(table);
            }
        }
        CompletableFuture<?> unused = host.whenMayHaveChanged(table).thenRun(this::poll);
    }
}
