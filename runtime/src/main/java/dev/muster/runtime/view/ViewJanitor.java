package dev.muster.runtime.view;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStore.Table;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.slf4j.Logger;

/**
 * Deletes the tables that no member declares, because nothing removes the rows of erased entities from them. A table is
 * deleted in the second round that finds it so, which lets the nodes that host its entities restart together. Rounds
 * must not overlap.
 */
final class ViewJanitor {
    private static final Logger LOG = OneLineLogger.of(ViewJanitor.class);

    private final ViewStore store;
    private final ChangeLog changeLog;
    private final String owner;
    private volatile Set<Long> undeclaredTables = Set.of();

    ViewJanitor(ViewStore store, ChangeLog changeLog, String owner) {
        this.store = store;
        this.owner = owner;
        this.changeLog = changeLog;
    }

    CompletableFuture<?> runRound(Predicate<TableName> isDeclared) {
        return store.listTables().thenCompose(tables -> cleanUp(tables, isDeclared));
    }

    /**
     * Deletes the complete, undeclared tables of entity types that are being written, without waiting for a round. A
     * rollback would otherwise serve their outdated rows. A build is left alone, because its node may only be restarting.
     * Also purges the tables that were retired for a rebuild.
     */
    CompletableFuture<?> deleteOutdated(Predicate<TableName> isDeclared, Set<String> hostedTypes) {
        return store.listTables().thenCompose(tables -> {
            CompletableFuture<?>[] retired = tables.stream()
                    .filter(table -> isOurs(table) && table.progress().isReady())
                    .filter(table ->
                            hostedTypes.contains(nameOf(table).entityType()) && !isDeclared.test(nameOf(table)))
                    .map(this::retire)
                    .toArray(CompletableFuture<?>[]::new);
            return tables.isEmpty()
                    ? completedFuture(null)
                    : CompletableFuture.allOf(retired).thenCompose(all -> purge());
        });
    }

    private CompletableFuture<?> cleanUp(List<Table> tables, Predicate<TableName> isDeclared) {
        Set<Long> undeclared = new HashSet<>();
        Set<String> followedTypes = new HashSet<>();
        CompletableFuture<?> work = completedFuture(true);
        for (Table table : tables) {
            if (!isOurs(table)) {
                continue;
            }
            TableName name = nameOf(table);
            if (!isDeclared.test(name)) {
                undeclared.add(table.id());
                if (undeclaredTables.contains(table.id())) {
                    work = work.thenCompose(earlier -> retire(table));
                    continue;
                }
            }
            followedTypes.add(name.entityType());
        }
        undeclaredTables = undeclared;
        return work.thenCompose(retired -> changeLog.prune(followedTypes)).thenCompose(pruned -> purge());
    }

    private boolean isOurs(Table table) {
        return table.name().startsWith(owner + " ");
    }

    private static TableName nameOf(Table table) {
        return TableName.parse(table.name());
    }

    private CompletableFuture<?> retire(Table table) {
        LOG.info(
                "Deleting the rows of a definition of the view [{}] that no member has",
                nameOf(table).view());
        return store.retire(table.id());
    }

    private CompletableFuture<Void> purge() {
        CompletableFuture<Void> purged = new CompletableFuture<>();
        purgeAll(purged);
        return purged;
    }

    /** Chaining the steps with {@code thenCompose} would keep all of their futures in memory. */
    private void purgeAll(CompletableFuture<Void> purged) {
        CompletableFuture<?> unused = store.purge().whenComplete((hasMore, failure) -> {
            if (failure != null) {
                purged.completeExceptionally(failure);
            } else if (hasMore) {
                purgeAll(purged);
            } else {
                purged.complete(null);
            }
        });
    }
}
