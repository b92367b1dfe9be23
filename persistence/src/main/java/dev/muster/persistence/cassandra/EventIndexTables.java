package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.Slices;
import dev.muster.persistence.cassandra.index.EventIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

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
    private static final String CLOSED = "SELECT second FROM ${keyspace}.news_closed WHERE entity_type = ?";
    /** The latest timestamp counts. With the second as its own timestamp nobody can open what another has closed. */
    private static final String CLOSE =
            "UPDATE ${keyspace}.news_closed USING TIMESTAMP ? SET second = ? WHERE entity_type = ?";

    private static final String NEXT_SECOND = "SELECT second FROM ${keyspace}.news_second"
            + " WHERE entity_type = ? AND day = ? AND second >= ? AND second <= ? LIMIT 1";
    private static final String TOLD = "SELECT persistence_id, first_nr, last_nr FROM ${keyspace}.news"
            + " WHERE entity_type = ? AND second = ? AND slice_group = ?";

    private final CassandraSession session;
    /** The last second of each entity type that readers can find. */
    private final Map<String, Long> toldSeconds = new ConcurrentHashMap<>();

    EventIndexTables(CassandraSession session) {
        this.session = session;
    }

    @Override
    public CompletableFuture<Boolean> tell(Told told) {
        String id = told.persistenceId();
        int group = Slices.of(id) / SLICES_PER_GROUP;
        return session.execute(TELL, told.type(), told.second(), group, id, told.first(), told.last())
                .thenCombine(tellSecond(told.type(), told.second()), (one, other) -> true);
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
        List<Told> all = new ArrayList<>();
        CompletableFuture<?> read = completedFuture(true);
        int lastGroup = slices.last() / SLICES_PER_GROUP;
        for (int group = slices.first() / SLICES_PER_GROUP; group <= lastGroup; group++) {
            int current = group;
            read = read.thenCompose(before -> session.execute(TOLD, type, second, current))
                    .thenCompose(page -> collect(page, slices, second, all));
        }
        return read.thenApply(done -> {
            all.sort(Told.ORDER);
            return List.copyOf(all);
        });
    }

    private static CompletableFuture<Boolean> collect(
            AsyncResultSet page, Slices slices, long second, List<Told> into) {
        for (Row row : page.currentPage()) {
            String persistenceId = row.getString("persistence_id");
            int slice = Slices.of(persistenceId);
            if (slice >= slices.first() && slice <= slices.last()) {
                into.add(new Told(second, persistenceId, row.getLong("first_nr"), row.getLong("last_nr")));
            }
        }
        return page.hasMorePages()
                ? page.fetchNextPage().toCompletableFuture().thenCompose(next -> collect(next, slices, second, into))
                : completedFuture(true);
    }
}
