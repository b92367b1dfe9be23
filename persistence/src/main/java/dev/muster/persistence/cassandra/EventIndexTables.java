package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.cassandra.index.IndexEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link EventIndex} on three tables: {@code news} holds the entries, {@code news_second} the seconds that
 * have entries, and {@code news_closed} the last closed second of each entity type. Thread safe.
 */
final class EventIndexTables implements EventIndex {
    /**
     * How many of the 1024 slices (hash buckets of persistence ids) share a Cassandra partition. The index entries of
     * one second are thereby spread over 16 partitions.
     */
    private static final int SLICES_PER_GROUP = 64;

    /** The group of all erasures. It follows those of the slices, so only readers that ask for erasures query it. */
    private static final int ERASURE_GROUP = 16;

    static final int SECONDS_PER_DAY = 86_400;
    private static final long MICROS_PER_SECOND = 1_000_000;

    /**
     * The row limit of an index query. Cassandra reads the partitions of an {@code IN} in parallel only if the limit
     * fits into one page.
     */
    private static final int MAX_ROWS = 1000;

    /**
     * How many seconds after a write's own time to search for its index entry. The entry is normally in the bucket of
     * that second, or in a slightly later one if a reader had already closed that bucket.
     */
    private static final int MAX_LISTING_DELAY_SECONDS = 2;

    private static final String ADD_SECOND =
            "INSERT INTO ${keyspace}.news_second (entity_type, day, second) VALUES (?, ?, ?)";
    private static final String ADD_ENTRY =
            "INSERT INTO ${keyspace}.news (entity_type, second, slice_group, persistence_id, first_nr, last_nr)"
                    + " VALUES (?, ?, ?, ?, ?, ?) USING TIMESTAMP ?";
    private static final String SELECT_CLOSED = "SELECT second FROM ${keyspace}.news_closed WHERE entity_type = ?";

    /**
     * Records the last second whose index bucket readers have closed to new entries. That second doubles as the
     * Cassandra write timestamp. The highest timestamp wins, so the stored value never decreases.
     */
    private static final String CLOSE =
            "UPDATE ${keyspace}.news_closed USING TIMESTAMP ? SET second = ? WHERE entity_type = ?";

    private static final String SELECT_SECONDS = "SELECT second FROM ${keyspace}.news_second"
            + " WHERE entity_type = ? AND day = ? AND second >= ? AND second <= ? LIMIT " + MAX_ROWS;
    private static final String SELECT_ENTRIES = "SELECT persistence_id, first_nr, last_nr, WRITETIME(last_nr)"
            + " FROM ${keyspace}.news WHERE entity_type = ? AND second = ?";
    private static final String ENTRIES_OF_GROUPS = SELECT_ENTRIES + " AND slice_group IN ? LIMIT " + MAX_ROWS;
    private static final String ENTRIES_OF_GROUP = SELECT_ENTRIES + " AND slice_group = ?";
    private static final String ENTRY_OF_ENTITY = ENTRIES_OF_GROUP
            + " AND persistence_id = ? AND first_nr <= ? ORDER BY persistence_id DESC, first_nr DESC LIMIT 1";

    private final CassandraSession session;

    /**
     * For each entity type, the second that this node most recently recorded as having index entries. It saves
     * repeating that insert for every write.
     */
    private final Map<String, Long> addedSeconds = new ConcurrentHashMap<>();

    /** Returns the time to live of the rows of a second. It is null if they never expire. */
    private final @Nullable LongFunction<Duration> timeToLive;

    EventIndexTables(CassandraSession session) {
        this(session, null);
    }

    private EventIndexTables(CassandraSession session, @Nullable LongFunction<Duration> timeToLive) {
        this.session = session;
        this.timeToLive = timeToLive;
    }

    /** Returns an index whose entries expire after a time that depends on their second. */
    static EventIndexTables expiring(CassandraSession session, LongFunction<Duration> timeToLive) {
        return new EventIndexTables(session, timeToLive);
    }

    @Override
    public CompletableFuture<Boolean> addOrFail(IndexEntry entry) {
        String id = entry.persistenceId();
        return insert(
                        ADD_ENTRY,
                        " AND TTL ?",
                        entry.second(),
                        entry.entityType(),
                        entry.second(),
                        entry.isErasure() ? ERASURE_GROUP : sliceGroupOf(id),
                        id,
                        entry.firstSequenceNr(),
                        entry.lastSequenceNr(),
                        entry.cellTimestamp())
                .thenCombine(
                        markSecondNonEmptyOrFail(entry.entityType(), entry.second()),
                        (entryAdded, secondAdded) -> true);
    }

    private CompletableFuture<Boolean> insert(String cql, String ttlClause, long second, Object... values) {
        if (timeToLive == null) {
            return session.bind(cql, values).thenCompose(session::executeGrouped);
        }
        Object[] withTtl = Arrays.copyOf(values, values.length + 1);
        withTtl[values.length] = Math.toIntExact(timeToLive.apply(second).toSeconds());
        return session.bind(cql + ttlClause, withTtl).thenCompose(session::executeGrouped);
    }

    private CompletableFuture<Boolean> markSecondNonEmptyOrFail(String type, long second) {
        if (addedSeconds.getOrDefault(type, 0L) == second) {
            return completedFuture(true);
        }
        return insert(ADD_SECOND, " USING TTL ?", second, type, second / SECONDS_PER_DAY, second)
                .thenApply(added -> {
                    addedSeconds.put(type, second);
                    return true;
                });
    }

    /**
     * Returns the last second whose index bucket is closed to new entries. Defaults to the second before the tables
     * were created, because nothing can have been stored earlier.
     */
    @Override
    public CompletableFuture<Long> readLastClosedSecond(String type) {
        return session.execute(SELECT_CLOSED, type).thenCombine(session.storeIdentity(), (rows, store) -> {
            Row row = rows.one();
            return row == null ? store.createdSecond() - 1 : row.getLong(0);
        });
    }

    @Override
    public CompletableFuture<Boolean> closeSecondsUpToOrFail(String type, long second) {
        return session.execute(CLOSE, second * MICROS_PER_SECOND, second, type).thenApply(AsyncResultSet::wasApplied);
    }

    @Override
    public CompletableFuture<SecondsPage> findNonEmptySeconds(String type, long fromSecond, long toSecond) {
        long day = fromSecond / SECONDS_PER_DAY;
        long last = Math.min(toSecond, (day + 1) * SECONDS_PER_DAY - 1);
        return session.queryAllRows(SELECT_SECONDS, type, day, fromSecond, last).thenApply(rows -> {
            List<Long> filled = rows.stream().map(row -> row.getLong(0)).toList();
            return new SecondsPage(filled, (filled.size() < MAX_ROWS ? last : filled.get(MAX_ROWS - 1)) + 1);
        });
    }

    /**
     * Returns the sorted index entries of one second, whose bucket must already be closed to new entries. This takes
     * one request unless there are at least {@link #MAX_ROWS} entries.
     */
    CompletableFuture<List<IndexEntry>> readEntries(String type, long second, Slices slices, boolean includesErasures) {
        List<Integer> groups = IntStream.concat(
                        IntStream.rangeClosed(slices.first() / SLICES_PER_GROUP, slices.last() / SLICES_PER_GROUP),
                        includesErasures ? IntStream.of(ERASURE_GROUP) : IntStream.empty())
                .boxed()
                .toList();
        return session.queryAllRows(ENTRIES_OF_GROUPS, type, second, groups)
                .thenCompose(rows ->
                        rows.size() < MAX_ROWS ? completedFuture(rows) : queryEachSliceGroup(type, second, groups))
                .thenApply(rows -> rows.stream()
                        .map(row -> parseEntry(row, second))
                        .filter(entry -> isInSlices(slices, entry))
                        .sorted(IndexEntry.ORDER)
                        .toList());
    }

    private CompletableFuture<List<Row>> queryEachSliceGroup(String type, long second, List<Integer> groups) {
        CompletableFuture<List<Row>> all = completedFuture(new ArrayList<>());
        for (int group : groups) {
            all = all.thenCompose(collected -> session.queryAllRows(ENTRIES_OF_GROUP, type, second, group)
                    .thenApply(rows -> {
                        collected.addAll(rows);
                        return collected;
                    }));
        }
        return all;
    }

    /** Returns whether recovery added this entry for a write that is also indexed under an earlier second. */
    CompletableFuture<Boolean> isAlsoIndexedUnderEarlierSecond(IndexEntry entry) {
        CompletableFuture<Boolean> isListed = completedFuture(false);
        OptionalLong original = entry.originalSecond();
        if (original.isPresent()) {
            long lastSecond = Math.min(original.getAsLong() + MAX_LISTING_DELAY_SECONDS, entry.second() - 1);
            for (long second = original.getAsLong(); second <= lastSecond; second++) {
                isListed = isListed.thenCombine(isIndexedUnder(second, entry), Boolean::logicalOr);
            }
        }
        return isListed;
    }

    private CompletableFuture<Boolean> isIndexedUnder(long second, IndexEntry entry) {
        String id = entry.persistenceId();
        return session.queryAllRows(
                        ENTRY_OF_ENTITY, entry.entityType(), second, sliceGroupOf(id), id, entry.firstSequenceNr())
                .thenApply(rows ->
                        !rows.isEmpty() && parseEntry(rows.get(0), second).lastSequenceNr() >= entry.lastSequenceNr());
    }

    private static IndexEntry parseEntry(Row row, long second) {
        return new IndexEntry(second, row.getString(0), row.getLong(1), row.getLong(2), row.getLong(3));
    }

    private static int sliceGroupOf(String persistenceId) {
        return Slices.of(persistenceId) / SLICES_PER_GROUP;
    }

    private static boolean isInSlices(Slices slices, IndexEntry entry) {
        int slice = Slices.of(entry.persistenceId());
        return slice >= slices.first() && slice <= slices.last();
    }
}
