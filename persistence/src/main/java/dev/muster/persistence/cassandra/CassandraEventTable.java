package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.cassandra.PartitionStore.StoredRow;
import dev.muster.persistence.plugin.PluginFutures;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs statements on the table {@code event}, whose columns depend on the version of the tables. Thread safe.
 *
 * <p>The upgrade to version 3 renames a key column, so that servers refuse every statement of a node that knows nothing
 * of provisional rows, even one that was frozen meanwhile. A running node learns of the upgrade from that refusal, and
 * repeats the statement. It writes provisional rows only once the stored version shows that every server has the new
 * name.
 */
final class CassandraEventTable {
    private static final String HEAD_COLUMNS = "owner_epoch, highest, opened_at, deleted_to";
    private static final String SELECT_VERSION = "SELECT version FROM ${keyspace}.store WHERE name = 'muster'";

    /** How often and how long a statement waits for a server that has not received the new name yet. */
    private static final int MAX_RETRIES = 10;

    private static final Duration RETRY_DELAY = Duration.ofMillis(300);

    /**
     * The columns of one version. Statements name them as {@code ${partition}} for the partition's number,
     * {@code ${head}} for all static columns, and {@code ${row}} for the columns of an event.
     *
     * <p>A read repairs only the columns that it selects. Selecting whole groups keeps a replica from mixing two heads,
     * and from having a row that looks whole but is not.
     */
    enum Layout {
        VERSION_2("partition_nr", "", ""),
        VERSION_3("part_nr", ", writer, seals, closed, released_at", ", write_first, write_last");

        private final String partitionColumn;
        private final String moreHeadColumns;
        private final String moreRowColumns;

        Layout(String partitionColumn, String moreHeadColumns, String moreRowColumns) {
            this.partitionColumn = partitionColumn;
            this.moreHeadColumns = moreHeadColumns;
            this.moreRowColumns = moreRowColumns;
        }

        String expand(String template) {
            return template.replace("${partition}", partitionColumn)
                    .replace("${head}", HEAD_COLUMNS + moreHeadColumns)
                    .replace(
                            "${row}",
                            "sequence_nr, epoch, writer_uuid, adapter_manifest, timestamp, serializer_id,"
                                    + " serializer_manifest, payload, metadata_serializer_id, metadata_manifest, metadata"
                                    + moreRowColumns);
        }
    }

    private final CassandraSession session;
    private final NodeThreads threads;
    private final ConsistencyLevel fenceConsistency;
    private final Map<String, String> version2Statements = new ConcurrentHashMap<>();
    private final Map<String, String> version3Statements = new ConcurrentHashMap<>();
    private volatile @Nullable Layout layout;
    private volatile boolean isUpgraded;

    CassandraEventTable(CassandraSession session, CassandraSettings settings, NodeThreads threads) {
        this.session = session;
        this.threads = threads;
        this.fenceConsistency = DriverSettings.consistencyOfFence(settings.driver());
    }

    /** Returns whether the table is known to have the columns of version 3. */
    boolean mayHaveProvisionalRows() {
        return layout == Layout.VERSION_3;
    }

    /** Returns whether this node may write provisional rows. */
    CompletableFuture<Boolean> isUpgraded() {
        return isUpgraded || !mayHaveProvisionalRows()
                ? completedFuture(isUpgraded)
                : session.execute(SELECT_VERSION).thenApply(rows -> {
                    Row store = rows.one();
                    if (store != null && store.getInt(0) == CassandraSchema.VERSION) {
                        isUpgraded = true;
                    }
                    return isUpgraded;
                });
    }

    /** Runs a request, and repeats it if the server has refused it because of the renamed column. */
    <T> CompletableFuture<T> run(Function<Layout, CompletableFuture<T>> request) {
        Layout known = layout;
        if (known != null) {
            return run(request, known, MAX_RETRIES);
        }
        return session.storeIdentity().thenCompose(store -> {
            initialize(store.version() == CassandraSchema.VERSION);
            return run(request);
        });
    }

    private synchronized void initialize(boolean hasVersion3) {
        if (layout == null) {
            isUpgraded = hasVersion3;
            layout = hasVersion3 ? Layout.VERSION_3 : Layout.VERSION_2;
        }
    }

    private <T> CompletableFuture<T> run(Function<Layout, CompletableFuture<T>> request, Layout used, int retriesLeft) {
        if (isUpgraded && used == Layout.VERSION_3) {
            return request.apply(used);
        }
        return request.apply(used).exceptionallyCompose(failure -> {
            boolean isOtherName = PluginFutures.unwrap(failure) instanceof InvalidQueryException refusal
                    && String.valueOf(refusal.getMessage()).contains("Undefined column name " + used.partitionColumn);
            if (!isOtherName || retriesLeft == 0) {
                return failedFuture(failure);
            }
            layout = Layout.VERSION_3;
            Duration delay = used == Layout.VERSION_3 ? RETRY_DELAY : Duration.ZERO;
            return threads.completeOnTimeout(new CompletableFuture<>(), true, delay)
                    .thenCompose(due -> run(request, Layout.VERSION_3, retriesLeft - 1));
        });
    }

    /** Binds and executes an idempotent statement. */
    CompletableFuture<AsyncResultSet> execute(String template, @Nullable Object... values) {
        return run(used -> bind(used, template, values).thenCompose(session::execute));
    }

    /** Executes a query and fetches all its pages. */
    CompletableFuture<List<Row>> queryAllRows(String template, Object... values) {
        return run(used -> bind(used, template, values).thenCompose(session::queryAllRows));
    }

    /** Executes a query at serial consistency. */
    CompletableFuture<AsyncResultSet> readSerially(String template, Object... values) {
        return run(used -> bind(used, template, values).thenCompose(session::executeSerialRead));
    }

    /** Reads the page that follows {@code previous}, or the first one if that is null. */
    CompletableFuture<AsyncResultSet> readPage(
            @Nullable AsyncResultSet previous, PageSize size, String template, Object... values) {
        ByteBuffer position =
                previous == null ? null : previous.getExecutionInfo().getPagingState();
        return run(used -> bind(used, template, values)
                .thenCompose(query -> session.readPage(query.setPagingState(position), size)));
    }

    /** In version 3, plain requests carry the fence, so their quorums must overlap as those of Paxos do. */
    CompletableFuture<BoundStatement> bind(Layout used, String template, @Nullable Object... values) {
        return used == Layout.VERSION_2
                ? session.bind(version2Statements.computeIfAbsent(template, used::expand), values)
                : session.bind(version3Statements.computeIfAbsent(template, used::expand), values)
                        .thenApply(statement -> statement.setConsistencyLevel(fenceConsistency));
    }

    /** Returns the key of a row that was selected with {@code ${row}}, or null if the row has no event. */
    static @Nullable StoredRow parseRow(Row row) {
        if (row.isNull("payload")) {
            return null;
        }
        boolean hasBounds = row.getColumnDefinitions().contains("write_first");
        return new StoredRow(
                row.getLong("sequence_nr"),
                row.getLong("epoch"),
                hasBounds ? row.getLong("write_first") : 0,
                hasBounds ? row.getLong("write_last") : 0);
    }

    /** Parses the columns {@code ${head}}, or those of them that a rejected update returns. */
    static Head parseHead(@Nullable Row row) {
        if (row == null || !row.getColumnDefinitions().contains("owner_epoch") || row.isNull("owner_epoch")) {
            return Head.NONE;
        }
        boolean hasWriter = row.getColumnDefinitions().contains("writer");
        Head head = new Head(
                row.getLong("owner_epoch"),
                row.getLong("highest"),
                row.getLong("opened_at"),
                row.getLong("deleted_to"),
                hasWriter ? row.getUuid("writer") : null,
                hasWriter ? Objects.requireNonNull(row.getMap("seals", Long.class, Long.class)) : Map.of(),
                Head.EpochState.OPEN,
                0);
        return row.getColumnDefinitions().contains("closed")
                ? withMark(head, row.getLong("closed"), row.getLong("released_at"))
                : head;
    }

    /** Applies the column {@code closed}, which has the highest mark of any epoch, or 0. */
    static Head withMark(Head head, long mark, long releasedAt) {
        if (mark == releasedMark(head.epoch())) {
            return head.withState(Head.EpochState.RELEASED, releasedAt);
        }
        if (mark >= closedMark(head.epoch() + 1)) {
            return head.withLaterMark(mark / 2);
        }
        return mark > 0 && mark >= closedMark(head.epoch()) ? head.withState(Head.EpochState.CLOSED, 0) : head;
    }

    static long closedMark(long epoch) {
        return 2 * epoch;
    }

    static long releasedMark(long epoch) {
        return 2 * epoch + 1;
    }
}
