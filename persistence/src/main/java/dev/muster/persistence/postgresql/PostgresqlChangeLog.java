package dev.muster.persistence.postgresql;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.Session;
import dev.muster.persistence.postgresql.connection.WorkerQueue;
import dev.muster.persistence.reading.CurrentHistory;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.EventFeed;
import dev.muster.persistence.view.FollowedStateTypes;
import dev.muster.persistence.view.SteppingFeed;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.dispatch.Dispatchers;

/** The changes in PostgreSQL: those of journals from the event log, and those of states from the {@link StateLog}. */
final class PostgresqlChangeLog implements ChangeLog {
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);
    private static final Duration BEGIN_TIMEOUT = Duration.ofSeconds(30);

    private final ExtendedActorSystem system;
    private final StoreContext context;
    private final Database database;
    private final FollowedStateTypes followedStates;

    PostgresqlChangeLog(ExtendedActorSystem system, StoreContext context) {
        this.system = system;
        this.context = context;
        this.database = context.database();
        this.followedStates = new FollowedStateTypes(
                () -> context.database().reads().run(StateLog::listRegisteredTypes), context.log()::onStateCommitted);
    }

    FollowedStateTypes followedStates() {
        return followedStates;
    }

    @Override
    public CompletableFuture<String> begin(String entityType, IdSource source) {
        return database.reads().run(Session::isSchemaUpgraded).thenCompose(isUpgraded -> {
            if (!isUpgraded) {
                throw new IllegalStateException(database.settings().describe()
                        + " cannot record changes for views until its schema is upgraded. Run: "
                        + "muster ctl schema --apply --database JDBC-URL --schema "
                        + database.settings().schema());
            }
            return source == IdSource.STATES
                    ? beginStates(entityType)
                    : CompletableFuture.supplyAsync(
                            this::readEventOffset,
                            system.dispatchers().lookup(Dispatchers.DefaultBlockingDispatcherId()));
        });
    }

    @Override
    public Feed follow(String entityType, IdSource source, String offset) {
        return source == IdSource.STATES
                ? new StateFeed(entityType, StateLog.Offset.parse(offset))
                : EventFeed.start(system, entityType, offset);
    }

    @Override
    public CompletableFuture<?> prune(Set<String> followedTypes) {
        return database.cleanup()
                .run(session -> {
                    for (String type : StateLog.listRegisteredTypes(session)) {
                        if (!followedTypes.contains(type)) {
                            StateLog.unregister(session, type);
                        }
                    }
                    return StateLog.listTypesWithRows(session);
                })
                .thenCompose(types -> {
                    CompletableFuture<Boolean> pruned = completedFuture(true);
                    for (String type : types) {
                        pruned = pruned.thenCompose(previous -> deleteInBatches(type));
                    }
                    return pruned;
                });
    }

    private String readEventOffset() {
        EventFeed.requireLog(system);
        try (StoreReader reader = new PostgresqlStoreReader(context, CurrentHistory.of(system))) {
            return reader.currentOffset().text();
        }
    }

    private CompletableFuture<String> beginStates(String entityType) {
        long deadlineNanos = System.nanoTime() + BEGIN_TIMEOUT.toNanos();
        return database.cleanup()
                .run(session -> {
                    StateLog.register(session, entityType);
                    followedStates.onTypesChanged();
                    return noteCurrentWriters(session);
                })
                .thenCompose(haveEnded -> retryUntilPresent(
                        () -> database.reads()
                                .run(haveEnded)
                                .thenApply(ended -> ended ? Optional.of(true) : Optional.empty()),
                        deadlineNanos,
                        "earlier transactions to end; look for old ones in pg_stat_activity"))
                .thenCompose(ended -> retryUntilPresent(
                        () -> context.log()
                                .advance(List.of())
                                .thenCompose(progress ->
                                        database.reads().run(session -> StateLog.findEnd(session, entityType))),
                        deadlineNanos,
                        "the log to record the type; check whether the event log is stalled"))
                .thenApply(StateLog.Offset::text);
    }

    /**
     * Returns a test of whether the transactions have ended that may have missed a registration. A role that may not
     * read {@code pg_locks} waits for every transaction that has written anything.
     */
    private static WorkerQueue.Task<Boolean> noteCurrentWriters(Session session) throws SQLException {
        if (isTrue(session, "SELECT muster.may_list_writers()", List.of())) {
            String writers = readText(session, "SELECT muster.writers_of('muster.state')::text");
            return later ->
                    isTrue(later, "SELECT NOT muster.writers_of('muster.state') && ?::text[]", List.of(writers));
        }
        String newest = readText(session, "SELECT pg_current_xact_id()::text");
        return later -> isTrue(later, "SELECT pg_snapshot_xmin(pg_current_snapshot()) > ?::xid8", List.of(newest));
    }

    private static String readText(Session session, String query) throws SQLException {
        return session.list(query, List.of(), row -> row.getString(1)).get(0);
    }

    private static boolean isTrue(Session session, String query, List<?> arguments) throws SQLException {
        return session.list(query, arguments, row -> row.getBoolean(1)).get(0);
    }

    private <T> CompletableFuture<T> retryUntilPresent(
            Supplier<CompletableFuture<Optional<T>>> attempt, long deadlineNanos, String awaited) {
        return attempt.get().thenCompose(result -> {
            if (result.isPresent()) {
                return completedFuture(result.get());
            }
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw new IllegalStateException("Failed to start recording changes in "
                        + database.settings().describe() + ": timed out after " + BEGIN_TIMEOUT.toSeconds()
                        + " s waiting for " + awaited + ".");
            }
            CompletableFuture<Boolean> paused = new CompletableFuture<>();
            database.schedule(RETRY_INTERVAL, () -> paused.complete(true), () -> paused.complete(true));
            return paused.thenCompose(done -> retryUntilPresent(attempt, deadlineNanos, awaited));
        });
    }

    private CompletableFuture<Boolean> deleteInBatches(String entityType) {
        return database.cleanup()
                .run(session -> StateLog.deleteBatch(session, entityType))
                .thenCompose(mayHaveMore -> mayHaveMore ? deleteInBatches(entityType) : completedFuture(true));
    }

    private final class StateFeed extends SteppingFeed {
        private final String entityType;
        private volatile StateLog.Offset offset;
        private volatile boolean isAtEnd;

        StateFeed(String entityType, StateLog.Offset start) {
            super(context.executor());
            this.entityType = entityType;
            this.offset = start;
        }

        @Override
        protected CompletableFuture<Optional<Batch>> step() {
            StateLog.Offset after = offset;
            if (isAtEnd) {
                return context.log()
                        .whenStatesBeyond(entityType, after.position())
                        .thenApply(lastPosition -> {
                            isAtEnd = lastPosition == after.position();
                            return Optional.empty();
                        });
            }
            return database.reads()
                    .run(session -> StateLog.readPage(session, entityType, after))
                    .thenApply(found -> {
                        StateLog.Page page = found.orElseThrow(() -> new InvalidOffsetException("The changes of ["
                                + entityType + "] after this offset are not recorded in "
                                + database.settings().describe() + ". The store was replaced or restored, the changes"
                                + " are more than an hour old, or the type had no view for a while."));
                        offset = page.end();
                        isAtEnd = page.isAtEnd();
                        if (page.end().equals(after)) {
                            return Optional.empty();
                        }
                        context.log().pollClosely();
                        return Optional.of(new Batch(page.changes(), page.end().text()));
                    });
        }
    }
}
