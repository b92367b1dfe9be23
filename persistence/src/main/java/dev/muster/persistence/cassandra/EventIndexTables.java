package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.index.EventIndex;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** The event index, kept in Cassandra tables. */
final class EventIndexTables implements EventIndex {
    /** Slices are read in groups, each a partition of its own. */
    private static final int SLICES_PER_GROUP = 64;

    private static final int SECONDS_PER_DAY = 86_400;
    private static final long MICROS_PER_SECOND = 1_000_000;

    private static final String TELL_SECOND =
            "INSERT INTO ${keyspace}.news_second (entity_type, day, second) VALUES (?, ?, ?)";
    private static final String TELL = "INSERT INTO ${keyspace}.news"
            + " (entity_type, second, slice_group, persistence_id, first_nr, last_nr) VALUES (?, ?, ?, ?, ?, ?)";
    private static final String TELL_AGAIN = TELL + " USING TIMESTAMP ?";
    private static final String CLOSED = "SELECT second FROM ${keyspace}.news_closed WHERE entity_type = ?";
    /** The latest timestamp counts. With the second as its own timestamp nobody can open what another has closed. */
    private static final String CLOSE =
            "UPDATE ${keyspace}.news_closed USING TIMESTAMP ? SET second = ? WHERE entity_type = ?";

    private static final String NEXT_SECOND = "SELECT second FROM ${keyspace}.news_second"
            + " WHERE entity_type = ? AND day = ? AND second >= ? AND second <= ? LIMIT 1";
    private static final String TOLD = "SELECT persistence_id, first_nr, last_nr FROM ${keyspace}.news"
            + " WHERE entity_type = ? AND second = ? AND slice_group = ?";

    private static final String TOLD_OF_ENTITY = "SELECT first_nr, last_nr, WRITETIME(last_nr) FROM ${keyspace}.news"
            + " WHERE entity_type = ? AND second = ? AND slice_group = ? AND persistence_id = ? AND first_nr <= ?"
            + " ORDER BY persistence_id DESC, first_nr DESC LIMIT 1";

    /**
     * An entry that recovery adds has the time of the original write in milliseconds as its cell timestamp, where all
     * others have the present time in microseconds. This limit, the year 2001 in microseconds, separates the two.
     */
    private static final long MIN_REGULAR_TIMESTAMP = 1_000_000_000_000_000L;

    /** A write is normally listed under its own second, and a little later if that one was already closed. */
    private static final int MAX_LISTING_DELAY_SECONDS = 2;

    private static final int MAX_CACHED_PARTITIONS = 256;

    private record Partition(String type, long second, int group) {}

    /**
     * The most recently read partitions, oldest first. Every stripe needs every partition of a second, so the readers
     * of one node share the queries. A second is read only after it was closed, which makes any one read complete.
     */
    private final Map<Partition, CompletableFuture<List<Told>>> recentReads = new LinkedHashMap<>();

    private final CassandraSession session;
    /** The last second of each entity type that readers can find. */
    private final Map<String, Long> toldSeconds = new ConcurrentHashMap<>();

    EventIndexTables(CassandraSession session) {
        this.session = session;
    }

    @Override
    public CompletableFuture<Boolean> tell(Told told) {
        String id = told.persistenceId();
        return session.execute(TELL, told.type(), told.second(), groupOf(id), id, told.first(), told.last())
                .thenCombine(tellSecond(told.type(), told.second()), (one, other) -> true);
    }

    @Override
    public CompletableFuture<Boolean> tellAgain(Told told, long storedMillis) {
        String id = told.persistenceId();
        return session.execute(
                        TELL_AGAIN,
                        told.type(),
                        told.second(),
                        groupOf(id),
                        id,
                        told.first(),
                        told.last(),
                        storedMillis)
                .thenCombine(tellSecond(told.type(), told.second()), (one, other) -> true);
    }

    /** Returns whether recovery added this entry for a write that is also listed under an earlier second. */
    CompletableFuture<Boolean> isDuplicate(Told told) {
        return timestampOfEntry(told, told.second()).thenCompose(timestamp -> {
            CompletableFuture<Boolean> isListed = completedFuture(false);
            if (timestamp.isEmpty() || timestamp.getAsLong() >= MIN_REGULAR_TIMESTAMP) {
                return isListed;
            }
            long storedSecond = timestamp.getAsLong() / 1000;
            long lastSecond = Math.min(storedSecond + MAX_LISTING_DELAY_SECONDS, told.second() - 1);
            for (long second = storedSecond; second <= lastSecond; second++) {
                isListed = isListed.thenCombine(
                        timestampOfEntry(told, second), (found, entry) -> found || entry.isPresent());
            }
            return isListed;
        });
    }

    /** Returns the cell timestamp of the entry that lists the same events under {@code second}, if there is one. */
    private CompletableFuture<OptionalLong> timestampOfEntry(Told told, long second) {
        String id = told.persistenceId();
        return session.execute(TOLD_OF_ENTITY, told.type(), second, groupOf(id), id, told.first())
                .thenApply(rows -> {
                    Row row = rows.one();
                    return row != null && row.getLong(1) >= told.last()
                            ? OptionalLong.of(row.getLong(2))
                            : OptionalLong.empty();
                });
    }

    private static int groupOf(String persistenceId) {
        return Slices.of(persistenceId) / SLICES_PER_GROUP;
    }

    private CompletableFuture<Boolean> tellSecond(String type, long second) {
        if (toldSeconds.getOrDefault(type, 0L) == second) {
            return completedFuture(true);
        }
        return session.execute(TELL_SECOND, type, second / SECONDS_PER_DAY, second)
                .thenApply(told -> {
                    toldSeconds.put(type, second);
                    return true;
                });
    }

    /** Nothing was stored before the tables were made. */
    @Override
    public CompletableFuture<Long> closed(String type) {
        return session.execute(CLOSED, type).thenCombine(session.store(), (rows, store) -> {
            Row row = rows.one();
            return row == null ? store.madeSecond() - 1 : row.getLong(0);
        });
    }

    @Override
    public CompletableFuture<Boolean> close(String type, long second) {
        return session.execute(CLOSE, second * MICROS_PER_SECOND, second, type).thenApply(AsyncResultSet::wasApplied);
    }

    @Override
    public CompletableFuture<Second> nextSecond(String type, long from, long to) {
        long day = from / SECONDS_PER_DAY;
        long last = Math.min(to, (day + 1) * SECONDS_PER_DAY - 1);
        return session.execute(NEXT_SECOND, type, day, from, last).thenApply(rows -> {
            Row found = rows.one();
            return found == null ? new Second(false, last + 1) : new Second(true, found.getLong(0));
        });
    }

    @Override
    public CompletableFuture<List<Told>> in(String type, long second, Slices slices) {
        List<CompletableFuture<List<Told>>> groups = IntStream.rangeClosed(
                        slices.first() / SLICES_PER_GROUP, slices.last() / SLICES_PER_GROUP)
                .mapToObj(group -> read(new Partition(type, second, group)))
                .toList();
        return CompletableFuture.allOf(groups.toArray(CompletableFuture[]::new))
                .thenApply(done -> groups.stream()
                        .flatMap(group -> group.join().stream())
                        .filter(told -> isIn(slices, told))
                        .sorted(Told.ORDER)
                        .toList());
    }

    private static boolean isIn(Slices slices, Told told) {
        int slice = Slices.of(told.persistenceId());
        return slice >= slices.first() && slice <= slices.last();
    }

    private synchronized CompletableFuture<List<Told>> read(Partition partition) {
        CompletableFuture<List<Told>> entries = recentReads.get(partition);
        if (entries == null || entries.isCompletedExceptionally()) {
            entries = session.execute(TOLD, partition.type(), partition.second(), partition.group())
                    .thenCompose(page -> collect(page, partition.second(), new ArrayList<>()));
            recentReads.put(partition, entries);
            if (recentReads.size() > MAX_CACHED_PARTITIONS) {
                recentReads.remove(recentReads.keySet().iterator().next());
            }
        }
        return entries;
    }

    private static CompletableFuture<List<Told>> collect(AsyncResultSet page, long second, List<Told> into) {
        for (Row row : page.currentPage()) {
            into.add(
                    new Told(second, row.getString("persistence_id"), row.getLong("first_nr"), row.getLong("last_nr")));
        }
        return page.hasMorePages()
                ? page.fetchNextPage().toCompletableFuture().thenCompose(next -> collect(next, second, into))
                : completedFuture(into);
    }
}
