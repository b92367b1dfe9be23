package dev.muster.persistence.postgresql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.typesafe.config.Config;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.postgresql.connection.BorrowingViewConnections;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.RandomIds;
import dev.muster.persistence.postgresql.connection.Session.RowMapper;
import dev.muster.persistence.postgresql.connection.ViewConnections;
import dev.muster.persistence.postgresql.connection.ViewConnections.Purpose;
import dev.muster.persistence.postgresql.connection.ViewConnections.Statements;
import dev.muster.persistence.postgresql.connection.ViewConnections.Task;
import dev.muster.persistence.postgresql.connection.ViewSchema;
import dev.muster.persistence.view.CallLimiter;
import dev.muster.persistence.view.KeyColumns;
import dev.muster.persistence.view.ViewStore;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.sql.DataSource;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.jspecify.annotations.Nullable;

/**
 * The rows of views in a {@link ViewSchema}. Each method takes one round trip, so a client holds no lock while it
 * computes. Most call one of the schema's functions, which keep their plans behind a pooler.
 *
 * <p>Queries share two connections, of which counts occupy at most one. If the schema is missing, even because it was
 * dropped a moment ago, all tables count as retired.
 */
public final class PostgresqlViewStore implements ViewStore {
    private static final int MAX_RUNNING_CALLS = 16;
    private static final int MAX_PURGED_ROWS = 1000;

    private static final String QUERY_CANCELED = "57014";
    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    /** The errors for a missing schema, table and function. */
    private static final Set<String> MISSING_OBJECT = Set.of("3F000", "42P01", "42883");

    private static final String SELECT_TABLE =
            "SELECT id, name, step, log_offset, scan_position, is_ready, change_count, problem_count FROM ";

    private final ViewConnections connections;
    private final ViewSchema schema;
    private final CallLimiter writes;
    private final CallLimiter queries;
    private final CallLimiter counts;

    /** Whether the schema was found with the right version, and no statement has missed it since. */
    private volatile boolean hasSchema;

    private PostgresqlViewStore(ViewConnections connections, ViewSchema schema, NodeThreads threads) {
        this.connections = connections;
        this.schema = schema;
        this.writes = new CallLimiter("write", MAX_RUNNING_CALLS, threads);
        this.queries = new CallLimiter("query", MAX_RUNNING_CALLS, threads);
        this.counts = new CallLimiter("count", 1, threads);
    }

    /**
     * Returns a store in the schema {@code muster_views} of any PostgreSQL database, which is closed when the actor
     * system terminates. It borrows up to three connections, each for one call, and returns them as it found them. Of
     * the PostgreSQL store's settings, {@code create-schema} and {@code require-durable-commits} apply.
     */
    public static ViewStore on(DataSource dataSource, ClassicActorSystemProvider system) {
        Config config = system.classicSystem().settings().config().getConfig(PostgresqlSettings.ROOT);
        // The schema marks the statements, so that only the backends of views are ever terminated.
        PostgresqlSettings settings = new PostgresqlSettings(
                "",
                "",
                "",
                dataSource,
                ViewSchema.DEFAULT.name(),
                config.getBoolean("create-schema"),
                config.getBoolean("require-durable-commits"),
                TIME_LIMIT.plusSeconds(1),
                PostgresqlSettings.MIN_CONNECTIONS);
        NodeThreads threads = NodeThreads.of(system);
        BorrowingViewConnections connections = new BorrowingViewConnections(settings, dataSource, threads);
        system.classicSystem().registerOnTermination(connections::close);
        return new PostgresqlViewStore(connections, ViewSchema.DEFAULT, threads);
    }

    /** Returns the views in the database of a store. */
    static ViewStore beside(Database database, NodeThreads threads) {
        return new PostgresqlViewStore(
                ViewConnections.of(database), new ViewSchema(database.settings().schema()), threads);
    }

    @Override
    public CompletableFuture<Table> open(String name) {
        Task<Table> open = statements -> list(
                        statements,
                        SELECT_TABLE + "muster_views.open_table(?)",
                        List.of(name.getBytes(UTF_8)),
                        PostgresqlViewStore::readTable)
                .get(0);
        return submit(writes, Purpose.WRITE, open, statements -> {
            createSchema(statements);
            return open.run(statements);
        });
    }

    @Override
    public CompletableFuture<List<Table>> listTables() {
        String sql = SELECT_TABLE + "muster_views.view_table WHERE name IS NOT NULL ORDER BY id";
        return submit(
                queries,
                Purpose.LISTING,
                statements -> list(statements, sql, List.of(), PostgresqlViewStore::readTable),
                withoutSchema -> List.of());
    }

    @Override
    public CompletableFuture<Optional<Table>> commit(
            long table, long step, Progress progress, List<Row> rows, List<Problem> problems, List<byte[]> solved) {
        List<Object> arguments = toArguments(table, rows);
        Collections.addAll(
                arguments,
                step,
                RandomIds.next(),
                progress.offset().getBytes(UTF_8),
                progress.scanPosition().getBytes(UTF_8),
                progress.isReady(),
                column(problems, Problem::id),
                problems.stream().mapToLong(Problem::sinceMillis).toArray(),
                column(problems, Problem::body),
                solved.toArray(byte[][]::new));
        String sql = SELECT_TABLE + call("commit_step", arguments);
        return submit(
                writes,
                Purpose.WRITE,
                statements -> list(statements, sql, arguments, PostgresqlViewStore::readTable).stream()
                        .findFirst(),
                withoutSchema -> Optional.empty());
    }

    @Override
    public CompletableFuture<Boolean> write(long table, List<Row> rows) {
        return callForBoolean(Purpose.WRITE, "write_rows", toArguments(table, rows));
    }

    @Override
    public CompletableFuture<List<Row>> read(long table, List<byte[]> ids) {
        String sql = ViewConnections.after(
                ViewPageQuery.PLANNER_SETTINGS,
                "SELECT stored.* FROM unnest(?::bytea[]) wanted(wanted_id), LATERAL (SELECT " + KeyColumns.ROW_COLUMNS
                        + " FROM muster_views.view_row WHERE table_id = ? AND id = wanted_id LIMIT 1) stored");
        List<Object> arguments = List.of(column(ids, id -> id), table);
        return submit(
                writes,
                Purpose.WRITE,
                statements -> list(statements, sql, arguments, KeyColumns::readRow),
                withoutSchema -> List.of());
    }

    @Override
    public CompletableFuture<Optional<Answer<List<Hit>>>> scan(
            long table, int index, List<Range> ranges, boolean isDescending, int limit) {
        ViewPageQuery query = ViewPageQuery.of(table, index, ranges, isDescending, limit);
        String sql = schema.qualify(query.script());
        Task<Optional<Answer<List<Hit>>>> scan = statements -> {
            List<Answer<List<Hit>>> answer = new ArrayList<>(1);
            statements.run(sql, query.arguments(), row -> {
                if (answer.isEmpty()) {
                    answer.add(new Answer<>(new ArrayList<>(), row.getLong(1)));
                }
                byte[] position = row.getBytes(2);
                if (position != null) {
                    answer.get(0).value().add(new Hit(position, row.getBytes(3)));
                }
            });
            return answer.stream().findFirst();
        };
        return submit(queries, Purpose.QUERY, scan, withoutSchema -> Optional.empty());
    }

    @Override
    public CompletableFuture<Optional<Answer<Long>>> count(long table, int index, List<Range> ranges) {
        List<Object> arguments = List.of(table, column(ranges, Range::from), column(ranges, Range::to));
        String sql = "SELECT total, problems FROM " + call("count_k" + KeyColumns.requireIndex(index), arguments);
        return submit(
                counts,
                Purpose.QUERY,
                statements ->
                        list(statements, sql, arguments, row -> new Answer<>(row.getLong(1), row.getLong(2))).stream()
                                .findFirst(),
                withoutSchema -> Optional.empty());
    }

    @Override
    public CompletableFuture<List<Problem>> listProblems(long table, byte[] afterId, int limit) {
        return submit(
                queries,
                Purpose.QUERY,
                statements -> list(
                        statements,
                        "SELECT id, since_millis, body FROM muster_views.list_problems(?, ?, ?)",
                        List.of(table, afterId, limit),
                        row -> new Problem(row.getBytes(1), row.getLong(2), row.getBytes(3))),
                withoutSchema -> List.of());
    }

    @Override
    public CompletableFuture<?> retire(long table) {
        String sql = "UPDATE muster_views.view_table SET name = NULL WHERE id = ? AND name IS NOT NULL RETURNING id";
        return submit(
                writes,
                Purpose.CLEANUP,
                statements -> list(statements, sql, List.of(table), row -> row.getLong(1)),
                withoutSchema -> List.of());
    }

    @Override
    public CompletableFuture<Boolean> purge() {
        return callForBoolean(Purpose.CLEANUP, "purge", List.of(MAX_PURGED_ROWS));
    }

    private CompletableFuture<Boolean> callForBoolean(Purpose purpose, String function, List<Object> arguments) {
        String sql = "SELECT " + call(function, arguments);
        return submit(
                writes,
                purpose,
                statements -> list(statements, sql, arguments, row -> row.getBoolean(1))
                        .get(0),
                withoutSchema -> false);
    }

    /** Failures that are particular to views are returned as values, so that the connections do not retry them. */
    @SuppressWarnings("FutureReturnValueIgnored") // thenCompose unwraps the inner future.
    private <R> CompletableFuture<R> submit(CallLimiter limiter, Purpose purpose, Task<R> task, Task<R> withoutSchema) {
        return limiter.submit(deadlineNanos -> connections
                .<CompletableFuture<R>>run(purpose, deadlineNanos, statements -> {
                    long remainingNanos = deadlineNanos - System.nanoTime();
                    if (remainingNanos <= 0) {
                        return failedFuture(limiter.timeout());
                    }
                    boolean isQuery = purpose == Purpose.QUERY;
                    try {
                        return completedFuture(runInSchema(
                                isQuery ? withTimeout(statements, remainingNanos) : statements, task, withoutSchema));
                    } catch (IllegalStateException unusableSchema) {
                        return failedFuture(unusableSchema);
                    } catch (SQLException error) {
                        if (isQuery && QUERY_CANCELED.equals(error.getSQLState())) {
                            return failedFuture(limiter.timeout());
                        }
                        if (INSUFFICIENT_PRIVILEGE.equals(error.getSQLState())) {
                            return failedFuture(unusable("this user may not create or use it", error));
                        }
                        throw error;
                    }
                })
                .thenCompose(outcome -> outcome));
    }

    private <R> R runInSchema(Statements statements, Task<R> task, Task<R> withoutSchema) throws SQLException {
        if (hasSchema) {
            try {
                return task.run(statements);
            } catch (SQLException error) {
                if (!MISSING_OBJECT.contains(String.valueOf(error.getSQLState()))) {
                    throw error;
                }
            }
        }
        boolean exists = schema.exists(statements);
        hasSchema = exists;
        return (exists ? task : withoutSchema).run(statements);
    }

    /**
     * Has the server cancel each statement, at the latest before the connection would count as dead. Whole seconds keep
     * the number of different texts small. Writes get no such limit, because it could end a commit's wait for a standby.
     */
    private Statements withTimeout(Statements statements, long remainingNanos) {
        long silenceMillis = connections.settings().timeout().toMillis();
        long millis = Math.min(
                TimeUnit.SECONDS.toMillis(TimeUnit.NANOSECONDS.toSeconds(remainingNanos) + 1),
                Math.max(silenceMillis - 1000, silenceMillis / 2));
        return (sql, arguments, handler) ->
                statements.run(ViewConnections.withTimeout(sql, millis), arguments, handler);
    }

    private void createSchema(Statements statements) throws SQLException {
        if (!connections.settings().createsSchema()) {
            throw unusable("it is missing, and " + PostgresqlSettings.ROOT + ".create-schema is off", null);
        }
        statements.run(schema.script().strip().replaceFirst(";$", ""), List.of(), row -> {});
    }

    private IllegalStateException unusable(String reason, @Nullable SQLException cause) {
        return new IllegalStateException(
                "Views need the schema " + schema.name() + " in "
                        + connections.settings().describe() + ", but " + reason + ". " + schema.describeInstallation(),
                cause);
    }

    private <T> List<T> list(Statements statements, String sql, List<?> arguments, RowMapper<T> mapper)
            throws SQLException {
        List<T> values = new ArrayList<>();
        statements.run(schema.qualify(sql), arguments, row -> values.add(mapper.map(row)));
        return values;
    }

    private static String call(String function, List<?> arguments) {
        return "muster_views." + function + "(?" + ", ?".repeat(arguments.size() - 1) + ")";
    }

    /** Returns the arguments of {@code put_rows}, with an empty array for each index that no row has. */
    private static List<Object> toArguments(long table, List<Row> rows) {
        List<Object> arguments = new ArrayList<>();
        Collections.addAll(
                arguments,
                table,
                column(rows, Row::id),
                rows.stream().mapToLong(Row::version).toArray(),
                column(rows, Row::body));
        int usedIndexes = rows.stream().mapToInt(row -> row.keys().size()).max().orElse(0);
        for (int i = 1; i <= MAX_INDEXES; i++) {
            int index = i;
            arguments.add(index > usedIndexes ? new byte[0][] : column(rows, row -> KeyColumns.keyOf(row, index)));
        }
        return arguments;
    }

    private static <T> Object column(List<T> values, Function<T, byte @Nullable []> field) {
        return values.stream().map(field).toArray(byte[][]::new);
    }

    private static Table readTable(ResultSet row) throws SQLException {
        return new Table(
                row.getLong(1),
                new String(row.getBytes(2), UTF_8),
                row.getLong(3),
                new Progress(new String(row.getBytes(4), UTF_8), new String(row.getBytes(5), UTF_8), row.getBoolean(6)),
                row.getLong(7),
                row.getLong(8));
    }
}
