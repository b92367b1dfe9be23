package dev.muster.runtime.view;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.view.ViewStore;
import dev.muster.runtime.ViewQuery;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The views that one node declares, and the workers of those that are assigned to it. Thread safe. */
final class DeclaredViews {
    private final Map<String, LocalView<?>> byName = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Map<String, ViewWorker> workers = new LinkedHashMap<>();

    @GuardedBy("this")
    private boolean isClosed;

    DeclaredViews(Map<ViewDefinition<?>, TableName> tables, Function<TableName, ViewHost> hosts) {
        LoadBudget budget = LoadBudget.sharedBy(tables.size());
        tables.forEach((definition, table) ->
                byName.put(definition.name(), new LocalView<>(definition, table, hosts.apply(table), budget)));
    }

    List<LocalView<?>> all() {
        return new ArrayList<>(byName.values());
    }

    /**
     * Returns the view with a name.
     *
     * @throws IllegalArgumentException if there is none
     */
    LocalView<?> require(String name) {
        LocalView<?> view = byName.get(name);
        if (view == null) {
            throw new IllegalArgumentException("this node has no view [" + name + "], only " + byName.keySet()
                    + "; register it with Node.Builder.view");
        }
        return view;
    }

    @SuppressWarnings("unchecked") // The row classes are the same.
    <R> ViewQuery<R> query(ViewDefinition<R> definition) {
        LocalView<?> view = require(definition.name());
        if (!view.definition().isInterchangeableWith(definition)) {
            throw new IllegalArgumentException("this node has another definition of the view [" + definition.name()
                    + "]; query the same View that was passed to Node.Builder.view");
        }
        return IndexedQuery.all((LocalView<R>) view);
    }

    /** Starts or stops the worker of a view. */
    synchronized void setAssigned(LocalView<?> view, boolean isAssigned) {
        String name = view.definition().name();
        ViewWorker running = workers.get(name);
        if (isAssigned && running == null && !isClosed) {
            ViewWorker worker = new ViewWorker(view);
            workers.put(name, worker);
            worker.start();
        } else if (!isAssigned && running != null) {
            workers.remove(name);
            running.stop();
        }
    }

    /** Sets the {@linkplain CodeHash codes} of the members that declare a view. */
    void setMemberCodes(LocalView<?> view, Set<String> codes) {
        view.setMemberCodes(codes);
        workerOf(view).flatMap(ViewWorker::filler).ifPresent(filler -> filler.setMemberCodes(codes));
    }

    /** Replaces the worker of a view, if this node runs one. */
    synchronized void restartWorker(LocalView<?> view) {
        if (workerOf(view).isPresent()) {
            setAssigned(view, false);
            setAssigned(view, true);
        }
    }

    /**
     * Returns the stored tables. Restarts each worker whose table was retired, dropped or restored to an earlier step,
     * because an idle worker does not notice that by itself. Neither does the monitor of a view without queries.
     */
    synchronized CompletableFuture<List<ViewStore.Table>> listTablesAndReplaceLost(ViewStore store) {
        Map<LocalView<?>, ViewStore.Table> filled = new HashMap<>();
        all().forEach(view ->
                workerOf(view).flatMap(ViewWorker::filler).ifPresent(filler -> filled.put(view, filler.table())));
        Map<TableMonitor, ViewStore.Table> ready = new HashMap<>();
        all().forEach(view -> ready.compute(view.monitor(), (monitor, none) -> monitor.readyTable()));
        return store.listTables().thenApply(tables -> {
            ready.forEach((monitor, known) -> {
                if (tables.stream()
                        .noneMatch(table ->
                                table.id() == known.id() && table.progress().isReady())) {
                    monitor.onRetired(known);
                }
            });
            filled.forEach((view, known) -> {
                if (tables.stream().noneMatch(table -> table.id() == known.id() && table.step() >= known.step())) {
                    view.host().executor().execute(() -> restartWorker(view));
                }
            });
            return tables;
        });
    }

    synchronized Optional<ViewWorker> workerOf(LocalView<?> view) {
        return Optional.ofNullable(workers.get(view.definition().name()));
    }

    synchronized void close() {
        isClosed = true;
        for (LocalView<?> view : byName.values()) {
            setAssigned(view, false);
            view.setObstacle("this node has stopped");
            view.watches().close();
            view.monitor().cancelWaits();
        }
    }
}
