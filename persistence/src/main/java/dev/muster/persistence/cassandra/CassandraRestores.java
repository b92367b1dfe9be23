package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.reading.History;
import dev.muster.persistence.store.Restores;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A restored keyspace shows no sign of it. Only nodes that keep running notice ({@link RestoreDetector}). */
public final class CassandraRestores implements Restores {
    /** An event's time shows its history. A writer's clock may lag by a second, and an erasure's time is rounded down. */
    private static final Duration CLOCK_MARGIN = Duration.ofSeconds(2);

    private final CassandraSession session;
    private final StoreClock clock;

    CassandraRestores(CassandraSession session, StoreClock clock) {
        this.session = session;
        this.clock = clock;
    }

    /** Removes the record of lost writes, which makes every other access fail. Blocks. */
    public static void acceptLoss(Config config) {
        try (NodeThreads threads = NodeThreads.standalone("muster-cassandra-restore")) {
            DriverSessions.await(DriverSessions.open(threads, CassandraSettings.from(config), new CassandraLogins())
                    .thenCompose(open -> {
                        CompletableFuture<?> removed = RestoreDetector.removeRecordedLoss(open);
                        return removed.handle((result, failure) -> true)
                                .thenCompose(done -> open.session().closeAsync())
                                .thenCompose(closed -> removed)
                                .thenApply(result -> true);
                    }));
        }
    }

    @Override
    public CompletableFuture<Boolean> isUnrecorded() {
        return CompletableFuture.completedFuture(false);
    }

    /** A reader closes a second before it reads it, so any offset beyond the closed ones is newer than the backup. */
    @Override
    public CompletableFuture<History.Restore> describeRestore() {
        return clock.whenMeasured()
                .thenCompose(measured -> session.queryAllRows("SELECT second FROM ${keyspace}.news_closed"))
                .thenApply(rows -> new History.Restore(
                        clock.millis(),
                        rows.stream().mapToLong(row -> row.getLong(0)).max().orElse(0)))
                .thenCompose(restore -> clock.completeAfter(CLOCK_MARGIN).thenApply(waited -> restore));
    }

    @Override
    public CompletableFuture<List<String>> listClusters() {
        return session.queryAllRows("SELECT name FROM ${keyspace}.cluster_record")
                .thenApply(rows -> rows.stream().map(row -> row.getString(0)).toList());
    }

    @Override
    public CompletableFuture<?> markRecorded() {
        return CompletableFuture.completedFuture(true);
    }
}
