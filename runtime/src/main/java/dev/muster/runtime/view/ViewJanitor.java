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
 * deleted in the second round that finds it so, which lets a restart or a quick rollback keep its rows. Rounds must not
 * overlap.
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

    private CompletableFuture<?> cleanUp(List<Table> tables, Predicate<TableName> isDeclared) {
        Set<Long> undeclared = new HashSet<>();
        Set<String> followedTypes = new HashSet<>();
        CompletableFuture<?> work = completedFuture(true);
        for (Table table : tables) {
            if (!table.name().startsWith(owner + " ")) {
                continue;
            }
            TableName name = TableName.parse(table.name());
            if (!isDeclared.test(name)) {
                undeclared.add(table.id());
                if (undeclaredTables.contains(table.id())) {
                    LOG.info("Deleting the rows of a definition of the view [{}] that no member has", name.view());
                    work = work.thenCompose(earlier -> store.retire(table.id()));
                    continue;
                }
            }
            followedTypes.add(name.entityType());
        }
        undeclaredTables = undeclared;
        CompletableFuture<Void> purged = new CompletableFuture<>();
        return work.thenCompose(retired -> changeLog.prune(followedTypes)).thenCompose(pruned -> {
            purgeAll(purged);
            return purged;
        });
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
