package dev.muster.persistence.sqlite;

import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.sqlite.JournalConnection.SqlWork;
import dev.muster.persistence.view.CallLimiter;
import dev.muster.persistence.view.ViewStore;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.sqlite.ProgressHandler;

/**
 * The rows of views in the journal file. They go through the journal's writer, so they never survive a power failure
 * that their entities' writes do not, and deleted ones leave the file as erased events do. Queries have threads of
 * their own, of which counts occupy at most one.
 */
final class SqliteViewStore implements ViewStore {
    /** Keeps views from filling the writer's queue or making up most of a transaction. */
    private static final int MAX_RUNNING_WRITES = 4;

    private static final int MAX_RUNNING_QUERIES = 16;
    private static final int INSTRUCTIONS_PER_DEADLINE_CHECK = 100_000;

    private final OpenJournalFile file;
    private final CallLimiter writes;
    private final CallLimiter queries;
    private final CallLimiter counts;

    /** Whether a committed transaction is known to have created the tables. */
    private volatile boolean hasTables;

    SqliteViewStore(OpenJournalFile file, NodeThreads threads) {
        this.file = file;
        this.writes = new CallLimiter("write", MAX_RUNNING_WRITES, threads);
        this.queries = new CallLimiter("query", MAX_RUNNING_QUERIES, threads);
        this.counts = new CallLimiter("count", 1, threads);
    }

    @Override
    public CompletableFuture<Table> open(String name) {
        return writes.submit(deadlineNanos -> file.write(db -> ViewTables.open(db, name)))
                .thenApply(table -> {
                    hasTables = true;
                    return table;
                });
    }

    @Override
    public CompletableFuture<List<Table>> listTables() {
        return read(queries, List.of(), ViewTables::list);
    }

    @Override
    public CompletableFuture<Optional<Table>> commit(
            long table, long step, Progress progress, List<Row> rows, List<Problem> problems, List<byte[]> solved) {
        return change(Optional.empty(), db -> ViewTables.commit(db, table, step, progress, rows, problems, solved));
    }

    @Override
    public CompletableFuture<Boolean> write(long table, List<Row> rows) {
        return change(false, db -> ViewTables.write(db, table, rows));
    }

    @Override
    public CompletableFuture<List<Row>> read(long table, List<byte[]> ids) {
        return read(writes, List.of(), db -> ViewTables.read(db, table, ids));
    }

    @Override
    public CompletableFuture<Optional<Answer<List<Hit>>>> scan(
            long table, int index, List<Range> ranges, boolean isDescending, int limit) {
        return read(queries, Optional.empty(), db -> ViewTables.scan(db, table, index, ranges, isDescending, limit));
    }

    @Override
    public CompletableFuture<Optional<Answer<Long>>> count(long table, int index, List<Range> ranges) {
        return read(counts, Optional.empty(), db -> ViewTables.count(db, table, index, ranges));
    }

    @Override
    public CompletableFuture<List<Problem>> listProblems(long table, byte[] afterId, int limit) {
        return read(queries, List.of(), db -> ViewTables.listProblems(db, table, afterId, limit));
    }

    @Override
    public CompletableFuture<?> retire(long table) {
        return change(false, db -> ViewTables.retire(db, table));
    }

    @Override
    public CompletableFuture<Boolean> purge() {
        return change(false, ViewTables::purge);
    }

    /** A missing table is an error that would fail the journal's writes in the same transaction. */
    private <T> CompletableFuture<T> change(T withoutTables, SqlWork<T> work) {
        return writes.submit(
                deadlineNanos -> file.write(db -> hasTables || ViewTables.exist(db) ? work.run(db) : withoutTables));
    }

    private <T> CompletableFuture<T> read(CallLimiter limiter, T withoutTables, SqlWork<T> query) {
        SqlWork<T> ifTablesExist = db -> {
            if (!hasTables && !ViewTables.exist(db)) {
                return withoutTables;
            }
            hasTables = true;
            return query.run(db);
        };
        return limiter.submit(deadlineNanos -> file.readViews(db -> runUntil(deadlineNanos, db, ifTablesExist))
                .exceptionallyCompose(
                        failure -> failedFuture(System.nanoTime() - deadlineNanos >= 0 ? limiter.timeout() : failure)));
    }

    /** Interrupts a query at its deadline, because it would occupy a thread and keep checkpoints from finishing. */
    static <T> T runUntil(long deadlineNanos, JournalConnection db, SqlWork<T> query) throws SQLException {
        ProgressHandler.setHandler(db.jdbc(), INSTRUCTIONS_PER_DEADLINE_CHECK, new ProgressHandler() {
            @Override
            protected int progress() {
                return System.nanoTime() - deadlineNanos >= 0 ? 1 : 0;
            }
        });
        try {
            return query.run(db);
        } finally {
            ProgressHandler.clearHandler(db.jdbc());
        }
    }
}
