package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.Slices;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.cassandra.index.IndexFollower;
import dev.muster.persistence.cassandra.index.IndexWriter;
import dev.muster.persistence.cassandra.index.WriteClock;
import dev.muster.persistence.plugin.PluginFutures;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Announces the state writes of followed types in the tables of the {@link EventIndex}, as ADR 15 describes. An entry
 * has the revision as both sequence numbers, and a prefix before its persistence id, which keeps it from the readers of
 * events. Thread safe.
 */
final class StateIndex {
    /** For how long after its second an entry may be read. */
    static final Duration RETENTION = Duration.ofDays(1);

    /** Entries outlive the retention by this much, because the clocks of the servers differ. */
    private static final Duration EXPIRY_MARGIN = Duration.ofHours(1);

    private static final Duration IDLE_CLOSE_INTERVAL = Duration.ofMinutes(1);
    private static final String PREFIX = "$state:";

    private final StoreClock clock;
    private final StateRegistrations registrations;
    private final EventIndexTables tables;
    private final IndexWriter writer;
    private final Map<String, IndexFollower> followers = new ConcurrentHashMap<>();

    StateIndex(CassandraSession session, StoreClock clock) {
        this.clock = clock;
        this.registrations = new StateRegistrations(session, clock);
        this.tables = EventIndexTables.expiring(
                session,
                second -> RETENTION.plus(EXPIRY_MARGIN).plusSeconds(Math.max(0, second - clock.millis() / 1000)));
        this.writer = new IndexWriter(tables, clock);
    }

    /** Returns the key under which the index has a type or a persistence id. */
    static String keyOf(String typeOrPersistenceId) {
        return PREFIX + typeOrPersistenceId;
    }

    static String persistenceIdOf(IndexEntry entry) {
        return entry.persistenceId().substring(PREFIX.length());
    }

    StateRegistrations registrations() {
        return registrations;
    }

    EventIndex tables() {
        return tables;
    }

    IndexFollower followerOf(String entityType) {
        return followers.computeIfAbsent(
                entityType, type -> new IndexFollower(tables, clock, keyOf(type), IDLE_CLOSE_INTERVAL));
    }

    CompletableFuture<List<IndexEntry>> readEntries(String entityType, long second) {
        return tables.readEntries(keyOf(entityType), second, Slices.ALL, false);
    }

    /**
     * Runs a write, after announcing it if its type is followed. Otherwise the type is checked again afterward, in case
     * it was registered while the write was delayed.
     */
    CompletableFuture<?> announceAndWrite(
            String persistenceId, long epoch, long revision, Supplier<CompletableFuture<Boolean>> write) {
        return isFollowed(persistenceId).thenCompose(isFollowed -> {
            if (!isFollowed) {
                return write.get()
                        .thenCompose(stored -> afterWrite(persistenceId, addIfFollowed(persistenceId, revision)));
            }
            WriteClock writeClock = new WriteClock(keyOf(persistenceId));
            return writer.indexBeforeWrite(writeClock, revision, revision, epoch)
                    .thenCompose(entry -> write.get().thenApply(stored -> entry))
                    .thenCompose(
                            entry -> afterWrite(persistenceId, writer.reindexIfClosedDuringWrite(writeClock, entry)));
        });
    }

    /** Adds an entry for a stored revision that may have none. */
    CompletableFuture<Boolean> addIfFollowed(String persistenceId, long revision) {
        return isFollowed(persistenceId)
                .thenCompose(isFollowed -> isFollowed && revision > 0
                        ? writer.reindex(new WriteClock(keyOf(persistenceId)), revision, revision, clock.millis())
                                .thenApply(entry -> true)
                        : completedFuture(false));
    }

    private CompletableFuture<Boolean> isFollowed(String persistenceId) {
        return EventIndex.hasEntityTypePrefix(persistenceId)
                ? registrations
                        .find(EventIndex.entityTypeOf(persistenceId))
                        .thenCompose(id -> id == 0 ? completedFuture(false) : clock.whenMeasured())
                : completedFuture(false);
    }

    /** The state is stored, so a failure must not look like a rejection. The entity's recovery adds the entry. */
    private static CompletableFuture<Boolean> afterWrite(String persistenceId, CompletableFuture<?> indexing) {
        return indexing.thenApply(indexed -> true)
                .exceptionallyCompose(failure -> failedFuture(new UnknownOutcomeException(
                        "a state of [" + persistenceId + "]", PluginFutures.unwrap(failure))));
    }
}
