package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.JournalMetrics;
import dev.muster.persistence.cassandra.FencedLog.FencingMode;
import dev.muster.persistence.cassandra.FencedLog.Tail;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.cassandra.index.IndexWriter;
import dev.muster.persistence.cassandra.index.WriteClock;
import dev.muster.persistence.plugin.BookkeepingEntries;
import dev.muster.persistence.plugin.LostWriteRegistry;
import dev.muster.persistence.plugin.OutdatedSnapshotException;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.plugin.SerializedEvent;
import dev.muster.persistence.plugin.SerializedWrites;
import dev.muster.persistence.plugin.WriterRegistry;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;

/**
 * The Pekko journal plugin for Cassandra. Select it with {@code pekko.persistence.journal.plugin =
 * "muster.persistence.cassandra.journal"}.
 *
 * <p>Recovery acquires the fence of the persistence id, and a write succeeds only while that fence is held;
 * {@link FencedLog} implements both. The events that an actor submits together are stored atomically, except that a
 * write whose events cannot be serialized is rejected individually.
 *
 * <p>Deleting events up to a sequence number above the highest stored one makes the id continue from that number.
 */
public final class CassandraJournal extends AsyncWriteJournal {
    private static final String SELECT_SNAPSHOT =
            "SELECT sequence_nr FROM ${keyspace}.snapshot WHERE persistence_id = ? AND sequence_nr >= ? LIMIT 1";

    private final Serialization serialization =
            SerializationExtension.get(context().system());
    private final JournalMetrics metrics = JournalMetrics.of(context().system());
    private final LostWriteRegistry lostWrites = LostWriteRegistry.of(context().system());
    private final CassandraSession session = CassandraSession.of(context().system());
    private final PartitionStore partitions = new CassandraPartitionStore(session);
    private final StoreClock clock = StoreClock.of(context().system());
    private final IndexWriter indexWriter = new IndexWriter(new EventIndexTables(session), clock);
    /** Whether the event log is enabled. If it is not, writes skip the event index. */
    private final boolean isEventLogEnabled =
            context().system().settings().config().hasPath("muster.persistence.cassandra.journal.event-log");

    private final WriterRegistry<WriterState> writers = new WriterRegistry<>(
            context(),
            metrics,
            id -> new WriterState(
                    id,
                    () -> clock.whenMeasured()
                            .thenCompose(measured -> session.storeIdentity())
                            .thenApply(store -> new FencedLog(
                                    id,
                                    partitions,
                                    store.eventsPerPartition(),
                                    Erasure.GENERATION_SPAN,
                                    fencingModeFor(id),
                                    metrics::countUnclear,
                                    lostWrites::reportAndCheckIfAccepted))));

    /** Creates the journal on the actor system's Cassandra session. Pekko calls this constructor by reflection. */
    public CassandraJournal() {}

    @Override
    public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> messages) {
        return new SerializedWrites(messages, serialization, metrics)
                .storeWith((persistenceId, events) -> SerializedWrites.recordMetrics(
                        metrics, writeEventsOrFail(getOrRegisterWriter(persistenceId), events), events.size()));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public Future<@Nullable Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
        return PluginFutures.toScalaVoid(SerializedWrites.recordMetrics(
                metrics,
                getOrRegisterWriter(persistenceId)
                        .getOrOpenLog()
                        .thenCompose(log -> log.deleteUpToOrFail(toSequenceNr)),
                0));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public Future<@Nullable Void> doAsyncReplayMessages(
            String persistenceId, long fromSequenceNr, long toSequenceNr, long max, Consumer<PersistentRepr> callback) {
        CassandraReplay replay = new CassandraReplay(session, serialization, persistenceId, max, callback);
        WriterState writer = writers.get(persistenceId);
        CompletableFuture<Boolean> replayed = writer == null
                ? CompletableFuture.failedFuture(
                        new IllegalStateException("The actor that was recovering [" + persistenceId + "] has stopped."))
                : writer.getOrOpenLog().thenCompose(log -> {
                    Tail tail = log.cachedLastPartition();
                    long deletedTo = tail.head().deletedTo();
                    long from = Math.max(fromSequenceNr, deletedTo + 1);
                    return failIfSnapshotOutdated(persistenceId, fromSequenceNr, deletedTo)
                            .thenCompose(newest -> replay.replayForRecoveryOrFail(log, from, toSequenceNr, lostWrites));
                });
        return PluginFutures.toScalaVoid(replayed);
    }

    @Override
    public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
        WriterState writer = writers.register(sender(), persistenceId);
        return PluginFutures.toScala(writer.getOrOpenLog()
                .thenCompose(log -> log.acquireFence(fromSequenceNr)
                        .thenCompose(highest -> isIndexed(persistenceId)
                                ? reindexLastWriteOrFail(writer.writeClock(), log)
                                        .thenApply(indexed -> highest)
                                : CompletableFuture.completedFuture(highest))));
    }

    /**
     * Fails with {@link OutdatedSnapshotException} if the recovery needs events that were deleted in favor of a
     * snapshot newer than the one it loaded. Otherwise completes with true.
     */
    private CompletableFuture<Boolean> failIfSnapshotOutdated(
            String persistenceId, long fromSequenceNr, long deletedTo) {
        return deletedTo < fromSequenceNr
                ? CompletableFuture.completedFuture(true)
                : session.execute(SELECT_SNAPSHOT, persistenceId, deletedTo).thenApply(rows -> {
                    if (rows.one() != null) {
                        throw new OutdatedSnapshotException(persistenceId, fromSequenceNr, deletedTo);
                    }
                    return true;
                });
    }

    private CompletableFuture<Boolean> writeEventsOrFail(WriterState writer, List<SerializedEvent> events) {
        WriteClock writeClock = writer.writeClock();
        return writer.getOrOpenLog()
                .thenCompose(log -> isEventLogEnabled && EventIndex.hasEntityTypePrefix(writeClock.persistenceId())
                        ? writeAndIndexEventsOrFail(log, writeClock, events)
                        : log.writeOrFail(events));
    }

    private CompletableFuture<Boolean> writeAndIndexEventsOrFail(
            FencedLog log, WriteClock writeClock, List<SerializedEvent> events) {
        // Every write gets this timestamp, even if it is not added to the event index: when an earlier release recovers
        // the entity, it finds the rows of the last atomic write by their shared timestamp.
        long millis = writeClock.nextMillis(clock.millis());
        List<SerializedEvent> timestamped =
                events.stream().map(event -> event.withTimestamp(millis)).toList();
        // Bookkeeping entries (stored replies, messages and reminders) are left out of the event index. Otherwise,
        // deleting them would make event log readers report missed events.
        List<SerializedEvent> indexed = events.stream()
                .filter(event -> !BookkeepingEntries.isBookkeeping(event.payload()))
                .toList();
        if (indexed.isEmpty() || !isIndexed(writeClock.persistenceId())) {
            return log.writeOrFail(timestamped);
        }
        long first = indexed.get(0).sequenceNr();
        long last = indexed.get(indexed.size() - 1).sequenceNr();
        if (fencingModeFor(writeClock.persistenceId()) == FencingMode.AT_RECOVERY) {
            return indexWriter
                    .addDuringWrite(writeClock, first, last, log.writeOrFail(timestamped))
                    .thenApply(entry -> true);
        }
        CompletableFuture<IndexEntry> announced = new CompletableFuture<>();
        return log.writeOrFail(
                        timestamped,
                        epoch -> indexWriter
                                .indexBeforeWrite(writeClock, first, last, epoch)
                                .thenAccept(announced::complete))
                .thenCompose(stored -> indexWriter.reindexIfClosedDuringWrite(writeClock, announced.join()))
                .thenApply(entry -> true);
    }

    /**
     * Adds the entity's last stored write to the event index again, because its writer may have crashed before indexing
     * it, and advances the write clock to that write's timestamp. Does nothing if the write has been deleted. Completes
     * with true or fails.
     */
    private CompletableFuture<Boolean> reindexLastWriteOrFail(WriteClock writeClock, FencedLog log) {
        long highest = log.cachedLastPartition().highestSequenceNr();
        return highest <= log.cachedLastPartition().head().deletedTo()
                ? CompletableFuture.completedFuture(true)
                : log.findPartitionNumber(highest)
                        .thenCompose(partition ->
                                LastWrite.read(session, new PartitionKey(writeClock.persistenceId(), partition)))
                        .thenCompose(last -> {
                            if (last.equals(LastWrite.NONE)) {
                                return CompletableFuture.completedFuture(true);
                            }
                            writeClock.advanceTo(last.millis());
                            return last.hasEvents()
                                    ? indexWriter
                                            .reindex(writeClock, last.first(), last.last(), last.millis())
                                            .thenApply(entry -> true)
                                    : CompletableFuture.completedFuture(true);
                        });
    }

    private boolean isIndexed(String persistenceId) {
        return isEventLogEnabled && EventIndex.isIndexed(persistenceId);
    }

    /**
     * Returns the writer state of a persistence id, and registers the sending actor as its writer if the id has none.
     * Must run on the journal's actor, because it calls {@code sender()}.
     */
    private WriterState getOrRegisterWriter(String persistenceId) {
        WriterState known = writers.get(persistenceId);
        return known == null ? writers.register(sender(), persistenceId) : known;
    }

    /**
     * Returns whether ownership of a persistence id is checked on every write or only at recovery. That is configured
     * per entity type, which is the prefix of the id. Muster's internal logs are always checked on every write.
     */
    private FencingMode fencingModeFor(String persistenceId) {
        int end = persistenceId.indexOf('|');
        String type = end < 0 ? persistenceId : persistenceId.substring(0, end);
        boolean isInternalLog = end < 0 && persistenceId.startsWith("muster:");
        return isInternalLog || session.settings().isEachWriteFenced(type)
                ? FencingMode.EVERY_WRITE
                : FencingMode.AT_RECOVERY;
    }

    /** The journal's state for one persistence id that is written on this node. Thread safe. */
    static final class WriterState {
        private final Supplier<CompletableFuture<FencedLog>> logFactory;
        private final WriteClock writeClock;
        private @Nullable CompletableFuture<FencedLog> log;

        /**
         * Creates the writer state of a persistence id. Its {@link FencedLog} is opened on first use.
         *
         * @param logFactory opens the log, which requires a reachable store; called again after a failure
         */
        WriterState(String persistenceId, Supplier<CompletableFuture<FencedLog>> logFactory) {
            this.logFactory = logFactory;
            this.writeClock = new WriteClock(persistenceId);
        }

        synchronized CompletableFuture<FencedLog> getOrOpenLog() {
            CompletableFuture<FencedLog> current = log;
            if (current == null || current.isCompletedExceptionally()) {
                current = logFactory.get();
                log = current;
            }
            return current;
        }

        WriteClock writeClock() {
            return writeClock;
        }
    }

    /**
     * The most recent atomic write of a persistence id, recognized by the timestamp that its rows share. {@code first}
     * and {@code last} are the sequence numbers of its events, or 0 if it contains only stored replies, messages and
     * reminders.
     */
    record LastWrite(long first, long last, long millis) {
        /** Represents the absence of a last write, for a partition without rows. */
        static final LastWrite NONE = new LastWrite(0, 0, 0);

        private static final String SELECT_EVENTS =
                "SELECT sequence_nr, timestamp, serializer_id, serializer_manifest FROM ${keyspace}.event"
                        + " WHERE persistence_id = ? AND partition_nr = ? ORDER BY sequence_nr DESC";
        /** Most writes contain one event, so two rows usually suffice to find the start of the last write. */
        private static final int PAGE_SIZE = 2;

        boolean hasEvents() {
            return last > 0;
        }

        static CompletableFuture<LastWrite> read(CassandraSession session, PartitionKey partition) {
            return session.bind(SELECT_EVENTS, partition.persistenceId(), partition.partitionNr())
                    .thenCompose(query -> session.execute(query.setPageSize(PAGE_SIZE)))
                    .thenCompose(page -> scanBackToStartOfLastWrite(page, NONE));
        }

        private static CompletableFuture<LastWrite> scanBackToStartOfLastWrite(AsyncResultSet page, LastWrite known) {
            LastWrite write = known;
            for (Row row : page.currentPage()) {
                long sequenceNr = row.getLong("sequence_nr");
                long millis = row.getLong("timestamp");
                if (write.equals(NONE)) {
                    write = new LastWrite(0, 0, millis);
                } else if (write.millis() != millis) {
                    return completedFuture(write);
                }
                if (!BookkeepingEntries.isBookkeeping(
                        row.getInt("serializer_id"), row.getString("serializer_manifest"))) {
                    write = new LastWrite(sequenceNr, Math.max(sequenceNr, write.last()), millis);
                }
            }
            LastWrite soFar = write;
            return page.hasMorePages()
                    ? page.fetchNextPage()
                            .toCompletableFuture()
                            .thenCompose(next -> scanBackToStartOfLastWrite(next, soFar))
                    : completedFuture(soFar);
        }
    }
}
