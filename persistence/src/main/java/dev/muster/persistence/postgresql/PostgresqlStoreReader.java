package dev.muster.persistence.postgresql;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import dev.muster.persistence.reading.History;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.reading.StoreReader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;

/** Implements {@link StoreReader} on the connections that recoveries read with, so it never blocks writers. */
final class PostgresqlStoreReader extends StoreReader {
    /**
     * The planner sees neither bound of the range. If outdated statistics made the range look small, it would fetch and
     * sort all of the type's rows for every page instead of following the index.
     */
    private static final String ID_RANGE =
            " WHERE id > (SELECT ?::bytea) ORDER BY id LIMIT ?) scanned WHERE id < ? ORDER BY id";

    private static final String SCAN_STATES = "SELECT * FROM (SELECT id, body IS NULL, substring(body FOR "
            + RowFormat.STATE_HEADER_BYTES + ") FROM muster.state" + ID_RANGE;
    private static final String SCAN_JOURNALS =
            "SELECT * FROM (SELECT id, deleted_to >= last_nr, last_nr FROM muster.entity" + ID_RANGE;

    private static final int MAX_NUMBERING_ROUNDS = 20;

    private final StoreContext context;
    private final History history;

    PostgresqlStoreReader(StoreContext context, History history) {
        this.history = history;
        this.context = context;
    }

    @Override
    protected StateRecord readStateRecord(String persistenceId) {
        PostgresqlStates.Row row = await(PostgresqlStates.load(context.database(), persistenceId));
        return new StateRecord(row.revision(), row.storedMillis(), row.state().deserialize(context.serialization()));
    }

    @Override
    protected ScannedRows scanIds(String entityType, IdSource source, Optional<String> after, int maxRows) {
        String prefix = entityType + '|';
        String query = source == IdSource.STATES ? SCAN_STATES : SCAN_JOURNALS;
        List<Object> arguments = List.of(
                RowFormat.encodeId(prefix + after.orElse("")),
                maxRows,
                RowFormat.encodeId(entityType + (char) ('|' + 1)));
        List<ScannedRow> scanned = await(context.database()
                .reads()
                .run(session -> session.listWithNewPlan(query, arguments, row -> {
                    String id = new String(row.getBytes(1), StandardCharsets.UTF_8).substring(prefix.length());
                    boolean isDeleted = row.getBoolean(2);
                    boolean isListed = source == IdSource.STATES
                            ? !isDeleted && !RowFormat.isTombstone(row.getBytes(3))
                            : JournalGenerations.hasStoredData(row.getLong(3), isDeleted);
                    return new ScannedRow(id, isListed ? id : null);
                })));
        return new ScannedRows(scanned, scanned.size() < maxRows);
    }

    @Override
    protected String scanOrder() {
        return "id";
    }

    @Override
    public Optional<SelectedSnapshot> readNewestSnapshot(String persistenceId) {
        return await(new PostgresqlSnapshots(context).loadNewest(persistenceId, SnapshotSelectionCriteria.latest()));
    }

    @Override
    public long readHighestSequenceNr(String persistenceId) {
        byte[] id = RowFormat.encodeId(persistenceId);
        return await(context.database().reads().run(session -> {
            JournalFence stored = JournalFence.find(session, id);
            return stored == null ? 0L : stored.lastNr();
        }));
    }

    @Override
    public void replay(
            String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> consumer) {
        await(new EventReplay(context, persistenceId, false, withDeadline(consumer))
                .run(fromSequenceNr, toSequenceNr, Long.MAX_VALUE));
    }

    @Override
    public long replayToEnd(String persistenceId, long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        return await(new EventReplay(context, persistenceId, false, withDeadline(consumer)).runToEnd(fromSequenceNr));
    }

    @Override
    public EventOffset offsetAt(Instant time) {
        numberCommittedEvents(List.of());
        return await(context.database()
                .reads()
                .run(session -> session.list(
                                "SELECT muster.log_position_before(?)",
                                List.of(time.toEpochMilli()),
                                row -> history.qualify(
                                        LogOffset.afterRow(row.getLong(1), 0).toEventOffset(session.storeRow())))
                        .get(0)));
    }

    @Override
    public EventPage readEvents(String entityType, EventOffset after) {
        return history.readPage(after, /* mayHaveMoved= */ false, start -> readPage(entityType, start));
    }

    private EventPage readPage(String entityType, EventOffset after) {
        long last = numberCommittedEvents(List.of(entityType)).lastPositions().getOrDefault(entityType, 0L);
        Selection selection = new Selection(entityType, Slices.ALL, SliceStripe.ALL, false);
        LogPage page = await(new LogQuery(context.database(), List.of(selection), after).submit());
        List<EntityEvent<Object>> events = await(CompletableFuture.supplyAsync(
                () -> page.decode(selection, context.serialization()).stream()
                        .map(PostgresqlEventLog::requireDecoded)
                        .toList(),
                context.executor()));
        return new EventPage(events, page.next(), page.endsBefore(last));
    }

    private LogMaintainer.Progress numberCommittedEvents(List<String> entityTypes) {
        LogMaintainer.Progress progress = await(context.log().advance(entityTypes));
        for (int round = 1; progress.hasBacklog() && round < MAX_NUMBERING_ROUNDS; round++) {
            progress = await(context.log().advance(entityTypes));
        }
        return progress;
    }
}
