package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.cassandra.index.IndexWriter;
import dev.muster.persistence.cassandra.index.WriteClock;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.plugin.LostWriteRegistry;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.plugin.OutdatedSnapshotException;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;

/**
 * The events of one persistence id in Cassandra. {@link FencedLog} implements the fence, and this class adds each write
 * and each erasure to the event index.
 */
final class CassandraEntityJournal implements EntityJournal {
    private static final String SELECT_SNAPSHOT =
            "SELECT sequence_nr FROM ${keyspace}.snapshot WHERE persistence_id = ? AND sequence_nr >= ? LIMIT 1";

    private static final String SELECT_SERIALIZER =
            "SELECT serializer_id FROM ${keyspace}.snapshot WHERE persistence_id IN ? AND sequence_nr = ?";

    private final Services services;
    private final String persistenceId;
    private final WriteClock writeClock;

    /** Opened on first use, which requires a reachable store, and again after a failure. */
    @GuardedBy("this")
    private @Nullable CompletableFuture<FencedLog> openedLog;

    /**
     * What the journals of all persistence ids in one actor system share.
     *
     * @param isEventLogEnabled if false, writes skip the event index
     */
    record Services(
            CassandraSession session,
            Serialization serialization,
            JournalMetrics metrics,
            LostWriteRegistry lostWrites,
            PartitionStore partitions,
            StoreClock clock,
            IndexWriter indexWriter,
            ErasureProtocol erasures,
            boolean isEventLogEnabled) {
        static Services of(ActorSystem system) {
            CassandraSession session = CassandraSession.of(system);
            StoreClock clock = StoreClock.of(system);
            PartitionStore partitions = session.partitions();
            EventIndex index = new EventIndexTables(session);
            return new Services(
                    session,
                    SerializationExtension.get(system),
                    JournalMetrics.of(system),
                    LostWriteRegistry.of(system),
                    partitions,
                    clock,
                    new IndexWriter(index, clock),
                    new ErasureProtocol(new CassandraErasureStore(session), index, partitions, clock),
                    system.settings().config().hasPath("muster.persistence.cassandra.journal.event-log"));
        }
    }

    CassandraEntityJournal(Services services, String persistenceId) {
        this.services = services;
        this.persistenceId = persistenceId;
        this.writeClock = new WriteClock(persistenceId);
    }

    @Override
    public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
        return services.session()
                .requireNotRestored()
                .thenCompose(intact -> getOrOpenLog())
                .thenCompose(log -> log.acquireFence(fromSequenceNr)
                        .thenCompose(highest -> requireEventsOfSnapshot(highest, fromSequenceNr))
                        .thenCompose(highest -> isIndexed()
                                ? reindexLastWriteOrFail(log).thenApply(indexed -> highest)
                                : completedFuture(highest)));
    }

    @Override
    public CompletableFuture<?> replay(
            long fromSequenceNr, long toSequenceNr, long maxEvents, Consumer<PersistentRepr> consumer) {
        CassandraReplay replay =
                new CassandraReplay(services.session(), services.serialization(), persistenceId, maxEvents, consumer);
        return getOrOpenLog().thenCompose(log -> {
            long deletedTo = log.cachedLastPartition().head().deletedTo();
            long from = Math.max(fromSequenceNr, deletedTo + 1);
            return failIfSnapshotOutdated(fromSequenceNr, deletedTo)
                    .thenCompose(
                            newest -> replay.replayForRecoveryOrFail(log, from, toSequenceNr, services.lostWrites()));
        });
    }

    @Override
    public CompletableFuture<?> append(List<SerializedEvent> events) {
        return getOrOpenLog()
                .thenCompose(log -> services.isEventLogEnabled() && EventIndex.hasEntityTypePrefix(persistenceId)
                        ? writeAndIndexEventsOrFail(log, events)
                        : log.writeOrFail(events));
    }

    @Override
    public CompletableFuture<?> deleteTo(long sequenceNr) {
        return getOrOpenLog()
                .thenCompose(log -> Erasure.isErasureBoundary(sequenceNr)
                        ? services.erasures()
                                .deleteToGenerationEnd(log, sequenceNr, attempt -> announceErasure(log, attempt))
                        : log.deleteUpToOrFail(sequenceNr));
    }

    @Override
    public synchronized void close() {
        if (openedLog != null) {
            CompletableFuture<?> unused = openedLog.thenCompose(FencedLog::release);
        }
    }

    /**
     * Fails if an entity recovers from a snapshot of events that the journal has lost. Pekko passes the number of that
     * snapshot as the start. A plain actor may have imported one.
     */
    private CompletableFuture<Long> requireEventsOfSnapshot(long highest, long snapshotNr) {
        if (snapshotNr <= highest || !EventIndex.isIndexed(persistenceId)) {
            return completedFuture(highest);
        }
        return services.session()
                .queryAllRows(SELECT_SERIALIZER, JournalGenerations.snapshotIdsOf(persistenceId), snapshotNr)
                .thenApply(snapshots -> {
                    LostWritesException loss =
                            LostWritesException.ofMissingSequenceNumbers(persistenceId, highest + 1, snapshotNr);
                    if (snapshots.stream().anyMatch(row -> row.getInt(0) == BookkeepingEntries.SERIALIZER_ID)
                            && !services.lostWrites().reportAndCheckIfAccepted(loss)) {
                        throw loss;
                    }
                    return highest;
                });
    }

    private CompletableFuture<?> announceErasure(FencedLog log, ErasureAttempt attempt) {
        return isIndexed()
                ? services.indexWriter()
                        .indexBeforeErasure(
                                writeClock,
                                attempt.highestSequenceNr(),
                                attempt.endSequenceNr(),
                                attempt.epoch(),
                                () -> log.erasureMarks().canStillBeApplied(attempt))
                : completedFuture(true);
    }

    private synchronized CompletableFuture<FencedLog> getOrOpenLog() {
        CompletableFuture<FencedLog> log = openedLog;
        if (log == null || log.isCompletedExceptionally()) {
            log = services.clock()
                    .whenMeasured()
                    .thenCompose(measured -> services.session().storeIdentity())
                    .thenApply(store -> new FencedLog(
                            persistenceId,
                            services.partitions(),
                            store.eventsPerPartition(),
                            Erasure.GENERATION_SPAN,
                            services.metrics()::countUnclear,
                            services.lostWrites()::reportAndCheckIfAccepted));
            openedLog = log;
        }
        return log;
    }

    /**
     * Fails with {@link OutdatedSnapshotException} if the recovery needs events that were deleted in favor of a
     * snapshot newer than the one it loaded. Otherwise completes with true.
     */
    private CompletableFuture<Boolean> failIfSnapshotOutdated(long fromSequenceNr, long deletedTo) {
        return deletedTo < fromSequenceNr
                ? CompletableFuture.completedFuture(true)
                : services.session()
                        .execute(SELECT_SNAPSHOT, persistenceId, deletedTo)
                        .thenApply(rows -> {
                            if (rows.one() != null) {
                                throw new OutdatedSnapshotException(persistenceId, fromSequenceNr, deletedTo);
                            }
                            return true;
                        });
    }

    private CompletableFuture<Boolean> writeAndIndexEventsOrFail(FencedLog log, List<SerializedEvent> events) {
        // Every write gets this timestamp, even if it is not added to the event index: a recovery
        // finds the rows of the last atomic write by their shared timestamp.
        long millis = writeClock.nextMillis(services.clock().millis());
        List<SerializedEvent> timestamped =
                events.stream().map(event -> event.withTimestamp(millis)).toList();
        // Bookkeeping entries (stored replies, messages and reminders) are left out of the event index. Otherwise,
        // deleting them would make event log readers report missed events.
        List<SerializedEvent> indexed = events.stream()
                .filter(event -> !BookkeepingEntries.isBookkeeping(event.payload()))
                .toList();
        if (indexed.isEmpty() || !isIndexed()) {
            return log.writeOrFail(timestamped);
        }
        long first = indexed.get(0).sequenceNr();
        long last = indexed.get(indexed.size() - 1).sequenceNr();
        CompletableFuture<IndexEntry> announced = new CompletableFuture<>();
        return log.writeOrFail(
                        timestamped,
                        epoch -> services.indexWriter()
                                .indexBeforeWrite(writeClock, first, last, epoch)
                                .thenAccept(announced::complete))
                .thenCompose(stored -> services.indexWriter().reindexIfClosedDuringWrite(writeClock, announced.join()))
                .thenApply(entry -> true);
    }

    /**
     * Adds the entity's last stored write to the event index again, because its writer may have crashed before indexing
     * it, and advances the write clock to that write's timestamp. If the entity was erased, it advances the
     * clock to the erasure instead. Completes with true or fails.
     */
    private CompletableFuture<Boolean> reindexLastWriteOrFail(FencedLog log) {
        long highest = log.cachedLastPartition().highestSequenceNr();
        boolean isDeleted = highest <= log.cachedLastPartition().head().deletedTo();
        if (isDeleted && Erasure.isErasureBoundary(highest)) {
            return services.indexWriter().skipClosedSeconds(writeClock).thenApply(skipped -> true);
        }
        return isDeleted
                ? CompletableFuture.completedFuture(true)
                : log.findPartitionUpTo(log.cachedLastPartition(), highest)
                        .thenCompose(partition -> LastWrite.read(
                                services.session().events(),
                                persistenceId,
                                partition,
                                log.cachedLastPartition().head().deletedTo()))
                        .thenCompose(last -> {
                            if (last.equals(LastWrite.NONE)) {
                                return CompletableFuture.completedFuture(true);
                            }
                            writeClock.advanceTo(last.millis());
                            return last.hasEvents()
                                    ? services.indexWriter()
                                            .reindex(writeClock, last.first(), last.last(), last.millis())
                                            .thenApply(entry -> true)
                                    : CompletableFuture.completedFuture(true);
                        });
    }

    private boolean isIndexed() {
        return services.isEventLogEnabled() && EventIndex.isIndexed(persistenceId);
    }
}
