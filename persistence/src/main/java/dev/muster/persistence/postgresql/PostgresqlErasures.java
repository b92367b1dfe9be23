package dev.muster.persistence.postgresql;

import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.Erasures;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;

/**
 * Removes the rows of deletions that have been marked in PostgreSQL. The marking transaction removes the snapshots and
 * the first {@value DeleteEvents#MAX_ROWS} entries, so only the erasure of a long journal is ever listed. Schema version
 * 1 has no list, and there only a sweep finds an interrupted erasure.
 */
record PostgresqlErasures(StoreContext context) implements Erasures {
    private static final int ENTITIES_PER_SWEEP_STEP = 1000;

    /** The subqueries run for one row at a time, whatever the statistics. */
    private static final String SELECT_UNFINISHED = """
        SELECT (SELECT e.id FROM muster.entity e WHERE e.key = d.key), d.erased_to, extract(epoch FROM d.started_at) * 1000
        FROM muster.deletion d WHERE d.erased_to > 0 ORDER BY d.started_at LIMIT ?""";

    /**
     * Returns the entities that have leftovers, and always the last one examined. A snapshot counts only if Muster's
     * serializer has written it, because other persistent actors may end a deletion at any number.
     */
    private static final String SELECT_LEFTOVERS = """
        WITH examined AS MATERIALIZED (
            SELECT e.key, e.id, e.deleted_to,
                e.deleted_to > 0 AND coalesce((SELECT min(v.nr) FROM muster.event v WHERE v.key = e.key) <= e.deleted_to, false)
                    AS has_entries,
                e.deleted_to > 0 AND e.deleted_to %% 1048576 = 0 AND coalesce((
                    SELECT true FROM muster.snapshot s
                    WHERE s.id IN (e.id, overlay(e.id PLACING '#2'::bytea FROM nullif(position('|'::bytea IN e.id), 0) FOR 0))
                        AND s.nr < e.deleted_to AND substring(s.body FROM 6 FOR 4) = int4send(%d) LIMIT 1), false)
                    AS has_snapshots
            FROM (SELECT key, id, deleted_to FROM muster.entity WHERE key > ? ORDER BY key LIMIT ?) e)
        SELECT key, id, deleted_to, has_entries, has_snapshots FROM examined
        WHERE has_entries OR has_snapshots OR key = (SELECT max(key) FROM examined) ORDER BY key""".formatted(BookkeepingEntries.SERIALIZER_ID);

    /** The most entities that one step of a sweep cleans, so that it stays short if many have leftovers. */
    private static final int MAX_CLEANED_PER_STEP = 50;

    private record Examined(long key, String persistenceId, long deletedTo, boolean hasEntries, boolean hasSnapshots) {
        boolean hasLeftovers() {
            return hasEntries || hasSnapshots;
        }
    }

    @Override
    public CompletableFuture<List<Unfinished>> listUnfinished(int limit) {
        return context.database()
                .cleanup()
                .run(session -> !session.isSchemaUpgraded()
                        ? List.of()
                        : session.listWithNewPlan(
                                SELECT_UNFINISHED,
                                List.of(limit),
                                row -> new Unfinished(
                                        new String(row.getBytes(1), StandardCharsets.UTF_8),
                                        row.getLong(2),
                                        Instant.ofEpochMilli(row.getLong(3)))));
    }

    @Override
    public CompletableFuture<?> finish(Unfinished erasure) {
        return context.database()
                .cleanup()
                .run(session -> session.listWithNewPlan(
                        "SELECT key FROM muster.entity WHERE id = ?",
                        List.of(RowFormat.encodeId(erasure.persistenceId())),
                        row -> row.getLong(1)))
                .thenCompose(keys -> keys.isEmpty()
                        ? CompletableFuture.completedFuture(true)
                        : removeMarkedEntries(erasure.persistenceId(), keys.get(0)));
    }

    @Override
    public CompletableFuture<SweepStep> sweep(Optional<String> after) {
        return StoreContext.failIfInvalid(() -> {
                    long afterKey = Long.parseLong(after.orElse("0"));
                    return context.database()
                            .cleanup()
                            .run(session -> session.listWithNewPlan(
                                    SELECT_LEFTOVERS,
                                    List.of(afterKey, ENTITIES_PER_SWEEP_STEP),
                                    row -> new Examined(
                                            row.getLong(1),
                                            new String(row.getBytes(2), StandardCharsets.UTF_8),
                                            row.getLong(3),
                                            row.getBoolean(4),
                                            row.getBoolean(5))));
                })
                .thenCompose(found -> clean(found.subList(0, Math.min(found.size(), MAX_CLEANED_PER_STEP))));
    }

    /** Removes the entries that are marked as deleted, in portions. */
    CompletableFuture<Boolean> removeMarkedEntries(String persistenceId, long key) {
        return context.database()
                .cleanup()
                .submit(DeleteEvents.INSTANCE, DeleteEvents.Deletion.ofMarkedEntries(persistenceId, key))
                .thenCompose(portion -> {
                    context.log().onEventsDeleted(portion.removedRows());
                    return portion.isLast()
                            ? CompletableFuture.completedFuture(true)
                            : removeMarkedEntries(persistenceId, key);
                });
    }

    /** Removes the snapshots that precede the end of a generation. */
    CompletableFuture<?> removeSnapshots(String persistenceId, long endSequenceNr) {
        PostgresqlSnapshots snapshots = new PostgresqlSnapshots(context);
        SnapshotSelectionCriteria erased = SnapshotSelectionCriteria.create(endSequenceNr - 1, Long.MAX_VALUE);
        return CompletableFuture.allOf(JournalGenerations.snapshotIdsOf(persistenceId).stream()
                .map(snapshotId -> snapshots.delete(snapshotId, erased))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<SweepStep> clean(List<Examined> examined) {
        CompletableFuture<?>[] removals = examined.stream()
                .filter(Examined::hasLeftovers)
                .map(this::removeLeftovers)
                .toArray(CompletableFuture<?>[]::new);
        Optional<String> next =
                examined.stream().reduce((first, second) -> second).map(last -> Long.toString(last.key()));
        return CompletableFuture.allOf(removals).thenApply(removed -> new SweepStep(removals.length, next));
    }

    private CompletableFuture<?> removeLeftovers(Examined entity) {
        CompletableFuture<?> snapshots = entity.hasSnapshots()
                ? removeSnapshots(entity.persistenceId(), entity.deletedTo())
                : CompletableFuture.completedFuture(true);
        return snapshots.thenCompose(removed -> removeMarkedEntries(entity.persistenceId(), entity.key()));
    }
}
