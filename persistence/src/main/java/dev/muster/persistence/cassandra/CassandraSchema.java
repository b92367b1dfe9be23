package dev.muster.persistence.cassandra;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DriverException;
import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import com.datastax.oss.driver.api.core.servererrors.QueryValidationException;
import dev.muster.persistence.plugin.PluginFutures;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Creates Muster's Cassandra tables from {@code schema-3.cql}, and verifies that they exist in the expected version. */
public final class CassandraSchema {
    /** The version of new tables. */
    static final int VERSION = 3;

    /** The version that releases up to 439c92586 have created, and that stays in use until {@link KeyspaceUpgrade} has run. */
    static final int PREVIOUS_VERSION = 2;

    /** The columns of the table {@code event} that the previous version lacks, by name. */
    static final SortedMap<String, String> ADDED_COLUMNS = Collections.unmodifiableSortedMap(new TreeMap<>(Map.of(
            "writer", "uuid STATIC",
            "seals", "frozen<map<bigint, bigint>> STATIC",
            "closed", "bigint STATIC",
            "released_at", "bigint STATIC",
            "write_first", "bigint",
            "write_last", "bigint")));

    /** The replication of development keyspaces that a node creates itself. */
    private static final String SINGLE_REPLICA = "{'class': 'SimpleStrategy', 'replication_factor': 1}";

    /**
     * How far a node's clock may lag behind the clock of the process that creates the tables. The recorded creation
     * time is backdated by this much, so that no event appears older than the store.
     */
    private static final Duration MAX_CLOCK_LAG = Duration.ofMinutes(5);

    private static final Duration SCHEMA_TIMEOUT = Duration.ofSeconds(30);

    private static final Pattern TABLE_PATTERN = Pattern.compile("CREATE TABLE IF NOT EXISTS k\\.(\\w+)");
    private static final Pattern COLUMN_PATTERN = Pattern.compile("(?m)^ +([a-z_]+ [a-z]+)");

    private CassandraSchema() {}

    /** Returns the commented CQL script that creates the keyspace and tables, suitable for {@code cqlsh}. */
    public static String renderScript(String keyspace, String replication) {
        try (InputStream resource =
                CassandraSchema.class.getResourceAsStream("/dev/muster/persistence/cassandra/schema-3.cql")) {
            if (resource == null) {
                throw new AssertionError("schema-3.cql is missing from the jar");
            }
            return new String(resource.readAllBytes(), UTF_8)
                    .replace(" ${keyspace} and ${replication} stand for what you choose.", "")
                    .replace("${keyspace}", keyspace)
                    .replace("${replication}", replication)
                    .replace("${second}", Long.toString(System.currentTimeMillis() / 1000 - MAX_CLOCK_LAG.toSeconds()));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /**
     * Creates the keyspace and any missing tables by running {@code schema-3.cql}. One server coordinates all schema
     * changes, so that each sees the previous ones. Rows are written only after the other servers have had time to
     * receive the tables.
     *
     * @return whether all running servers agreed on the schema within the driver's time limit
     */
    static CompletableFuture<Boolean> createAndCheckSchemaAgreement(
            CqlSession session, String keyspace, String replication) {
        Map<Boolean, List<String>> byIsSchemaChange = splitStatements(renderScript(keyspace, replication)).stream()
                .collect(Collectors.partitioningBy(cql -> cql.matches("(?s)(CREATE|ALTER) .*")));
        List<String> changes = new ArrayList<>(byIsSchemaChange.getOrDefault(true, List.of()));
        List<String> writes = new ArrayList<>(byIsSchemaChange.getOrDefault(false, List.of()));
        // With schema metadata on, the driver would read the whole schema again after each statement. With it off, the
        // driver also skips its own wait for agreement.
        return requireOwnTables(session, keyspace)
                .thenAccept(hasOldColumns -> writes.replaceAll(cql ->
                        hasOldColumns ? cql.replace("'muster', " + VERSION, "'muster', " + PREVIOUS_VERSION) : cql))
                .thenCompose(checked -> KeyspaceReplication.read(session, keyspace))
                // Even with IF NOT EXISTS, this statement needs a right on all keyspaces.
                .thenAccept(
                        existing -> changes.removeIf(cql -> existing.isPresent() && cql.startsWith("CREATE KEYSPACE")))
                .thenCompose(done -> session.setSchemaMetadataEnabled(false))
                .thenCompose(off -> runOnOneServer(session, changes))
                .thenCompose(changed -> session.checkSchemaAgreementAsync())
                .thenCompose(isAgreed -> runOnOneServer(session, writes)
                        .thenCompose(written -> session.setSchemaMetadataEnabled(null))
                        .thenApply(schema -> isAgreed))
                .toCompletableFuture();
    }

    /** Returns the names and types of the columns of each table, as in {@code revision bigint}. */
    static Map<String, List<String>> columnsByTable() {
        Map<String, List<String>> columns = new TreeMap<>();
        for (String cql : splitStatements(renderScript("k", ""))) {
            Matcher table = TABLE_PATTERN.matcher(cql);
            if (table.lookingAt()) {
                columns.put(
                        table.group(1),
                        COLUMN_PATTERN
                                .matcher(cql)
                                .results()
                                .map(column -> column.group(1))
                                .toList());
            }
        }
        return columns;
    }

    /** Fails if the keyspace has a table of another application under one of Muster's names. Otherwise returns whether
     * the table {@code event} has the columns of version 2. */
    private static CompletableFuture<Boolean> requireOwnTables(CqlSession session, String keyspace) {
        SimpleStatement query = withSchemaTimeout(
                        "SELECT table_name, column_name, type FROM system_schema.columns WHERE keyspace_name = '"
                                + keyspace.toLowerCase(Locale.ROOT) + "'")
                .setIdempotent(true);
        return session.executeAsync(query).toCompletableFuture().handle((rows, unreadable) -> {
            Map<String, List<String>> found = new TreeMap<>();
            if (unreadable == null && !rows.hasMorePages()) {
                rows.currentPage()
                        .forEach(row -> found.computeIfAbsent(row.getString(0), table -> new ArrayList<>())
                                .add(row.getString(1) + " " + row.getString(2)));
            }
            columnsByTable()
                    .forEach((table, columns) -> columns.stream()
                            .filter(column -> !(table.equals("event") && isOnlyInVersion3(column)))
                            .filter(column ->
                                    !found.getOrDefault(table, columns).contains(column))
                            .findFirst()
                            .ifPresent(column -> {
                                throw new IllegalStateException("The table " + keyspace + "." + table
                                        + " is not Muster's, because it lacks the column [" + column
                                        + "]; give Muster a keyspace of its own");
                            }));
            return found.getOrDefault("event", List.of()).contains("partition_nr bigint");
        });
    }

    private static boolean isOnlyInVersion3(String columnAndType) {
        String name = columnAndType.substring(0, columnAndType.indexOf(' '));
        return name.equals("part_nr") || ADDED_COLUMNS.containsKey(name);
    }

    /**
     * Returns whether a table is known not to exist. A refused query does not show that, because a guardrail's refusal
     * has the same type.
     */
    static CompletableFuture<Boolean> isTableMissing(CqlSession session, String keyspace, String table) {
        SimpleStatement query = withSchemaTimeout("SELECT table_name FROM system_schema.tables WHERE keyspace_name = '"
                        + keyspace.toLowerCase(Locale.ROOT) + "' AND table_name = '" + table + "'")
                .setConsistencyLevel(ConsistencyLevel.LOCAL_ONE)
                .setIdempotent(true);
        return session.executeAsync(query)
                .toCompletableFuture()
                .handle((rows, unreadable) -> unreadable == null && rows.one() == null);
    }

    /** Runs the statements in order, on a server that has just answered a query. */
    private static CompletionStage<AsyncResultSet> runOnOneServer(CqlSession session, List<String> statements) {
        CompletionStage<AsyncResultSet> last = session.executeAsync(
                withSchemaTimeout("SELECT key FROM system.local").setIdempotent(true));
        for (String cql : statements) {
            last = last.thenCompose(previous -> session.executeAsync(withSchemaTimeout(cql)
                    .setIdempotent(false)
                    .setNode(previous.getExecutionInfo().getCoordinator())));
        }
        return last;
    }

    static SimpleStatement withSchemaTimeout(String cql) {
        return SimpleStatement.newInstance(cql)
                .setExecutionProfileName(DriverSettings.PROFILE)
                .setTimeout(SCHEMA_TIMEOUT);
    }

    /**
     * Returns the store's identity, first creating missing tables if the settings allow it. A failure's message gives
     * the remedy.
     */
    static CompletableFuture<StoreIdentity> verifyOrCreate(CqlSession session, CassandraSettings settings) {
        return requireOwnTables(session, settings.keyspace())
                .thenCompose(hasOldColumns -> readIdentity(session, settings)
                        // The printed script records version 3 for old tables too, if they have been emptied.
                        .thenApply(store -> hasOldColumns ? store.withVersion(PREVIOUS_VERSION) : store))
                .exceptionallyCompose(failure -> {
                    Throwable cause = PluginFutures.unwrap(failure);
                    if (!(cause instanceof MissingTablesException)) {
                        return CompletableFuture.failedFuture(
                                cause instanceof DriverException && !(cause instanceof QueryValidationException)
                                        ? new IllegalStateException(
                                                CassandraFailures.noQuorumMessage(settings.keyspace(), cause), cause)
                                        : cause);
                    }
                    if (settings.schema() == CassandraSettings.Schema.REQUIRED) {
                        return CompletableFuture.failedFuture(
                                new IllegalStateException(
                                        "Cassandra has no keyspace [" + settings.keyspace()
                                                + "] with Muster's tables; create them with: ./muster ctl schema --apply (--print shows them)"));
                    }
                    return createAndCheckSchemaAgreement(session, settings.keyspace(), SINGLE_REPLICA)
                            .thenCompose(created -> verifyOrCreate(session, settings.withRequiredSchema()));
                });
    }

    private static CompletableFuture<StoreIdentity> readIdentity(CqlSession session, CassandraSettings settings) {
        SimpleStatement query = SimpleStatement.newInstance(
                        "SELECT version, identity, partition_events, made_second FROM " + settings.keyspace()
                                + ".store WHERE name = 'muster'")
                .setExecutionProfileName(DriverSettings.PROFILE)
                .setIdempotent(true);
        CompletionStage<AsyncResultSet> rows = session.executeAsync(query);
        return rows.toCompletableFuture()
                .exceptionallyCompose(failure -> PluginFutures.unwrap(failure) instanceof InvalidQueryException refusal
                        ? explainRefusal(session, settings.keyspace(), refusal)
                                .thenCompose(CompletableFuture::failedFuture)
                        : CompletableFuture.failedFuture(failure))
                .thenApply(found -> parseIdentity(found.one(), settings.keyspace()));
    }

    /** Another process may have created the table since the refusal, which then names it. */
    private static CompletableFuture<IllegalStateException> explainRefusal(
            CqlSession session, String keyspace, InvalidQueryException refusal) {
        return isTableMissing(session, keyspace, "store")
                .thenApply(isMissing -> isMissing
                                || String.valueOf(refusal.getMessage()).contains("does not exist")
                        ? new MissingTablesException()
                        : new IllegalStateException(
                                "Cassandra refuses to read " + keyspace + ".store: " + refusal.getMessage(), refusal));
    }

    private static StoreIdentity parseIdentity(@Nullable Row row, String keyspace) {
        if (row == null) {
            throw new MissingTablesException();
        }
        int version = row.getInt("version");
        if (version < PREVIOUS_VERSION || version > VERSION) {
            throw new IllegalStateException("The tables in the keyspace [" + keyspace + "] have version " + version
                    + ", but this release of Muster reads and writes versions " + PREVIOUS_VERSION + " and " + VERSION
                    + (version < VERSION
                            ? "; upgrade them with: ./muster ctl schema --apply"
                            : "; run the release that created them or a later one."));
        }
        return new StoreIdentity(
                row.getUuid("identity"), row.getLong("partition_events"), row.getLong("made_second"), version);
    }

    private static List<String> splitStatements(String script) {
        String withoutComments =
                script.lines().filter(line -> !line.startsWith("--")).reduce("", (all, line) -> all + "\n" + line);
        return Arrays.stream(withoutComments.split(";", -1))
                .map(String::strip)
                .filter(text -> !text.isEmpty())
                .toList();
    }

    /** The table {@code store} is missing, or has no row yet because another process is still creating the schema. */
    private static final class MissingTablesException extends IllegalStateException {}
}
