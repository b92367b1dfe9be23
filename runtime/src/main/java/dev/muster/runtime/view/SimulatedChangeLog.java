package dev.muster.runtime.view;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ChangeLog.Batch;
import dev.muster.persistence.view.ChangeLog.Change;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The changes that a simulation's store has committed, by entity type. An offset is their number. Not thread safe. */
final class SimulatedChangeLog {
    private final Map<String, OfType> byType = new HashMap<>();

    private static final class OfType {
        final List<Change> changes = new ArrayList<>();
        CompletableFuture<Void> nextChange = new CompletableFuture<>();
    }

    SimulatedChangeLog(SimulatedCluster cluster) {
        cluster.store().addChangeListener((entityType, entityId, version, isErasure) -> {
            OfType log = byType.get(entityType);
            if (log != null) {
                log.changes.add(new Change(
                        entityId, version, isErasure, cluster.scheduler().now()));
                CompletableFuture<Void> reached = log.nextChange;
                log.nextChange = new CompletableFuture<>();
                reached.complete(null);
            }
        });
    }

    /** Starts to record a type, and returns the end of its log. */
    int end(String entityType) {
        return logOf(entityType).changes.size();
    }

    CompletableFuture<?> whenBeyond(String entityType, int offset) {
        return end(entityType) > offset ? completedFuture(true) : logOf(entityType).nextChange;
    }

    Batch read(String entityType, int offset) {
        int end = Math.min(end(entityType), offset + ChangeLog.MAX_BATCH_SIZE);
        return new Batch(List.copyOf(logOf(entityType).changes.subList(offset, end)), Integer.toString(end));
    }

    private OfType logOf(String entityType) {
        return byType.computeIfAbsent(entityType, any -> new OfType());
    }
}
