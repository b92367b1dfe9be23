package dev.muster.benchmarks.views;

import dev.muster.benchmarks.views.Lot.Listing;
import dev.muster.runtime.ViewRow;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** The baseline: a table with a column for each field, read with a prepared statement. */
final class TypedTable {
    private final Connection connection;
    private final PreparedStatement page;
    private final Executor reader = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "typed-table-reader");
        thread.setDaemon(true);
        return thread;
    });

    /** Creates and fills the table. Its connection stays open until the JVM exits. */
    TypedTable(String url, int sellers) throws SQLException {
        boolean isSqlite = url.startsWith("jdbc:sqlite:");
        connection = DriverManager.getConnection(isSqlite ? url : url + "&reWriteBatchedInserts=true");
        try (Statement statement = connection.createStatement()) {
            statement.execute(
                    "CREATE TABLE lot (id text NOT NULL, seller text, title text, price bigint, ends_millis bigint)");
            insertLots(sellers);
            statement.execute("CREATE INDEX lot_by_seller ON lot (seller, ends_millis, id)");
            statement.execute(isSqlite ? "PRAGMA journal_mode = WAL" : "VACUUM ANALYZE");
        }
        page = connection.prepareStatement(
                "SELECT id, seller, title, price, ends_millis FROM lot WHERE seller = ? ORDER BY ends_millis, id LIMIT ? + 1");
    }

    /** Reads one more row than it returns, as it must to know whether another page follows. */
    List<ViewRow<Listing>> page(String seller, int size) throws SQLException {
        page.setString(1, seller);
        page.setInt(2, size);
        List<ViewRow<Listing>> rows = new ArrayList<>();
        try (ResultSet row = page.executeQuery()) {
            while (row.next() && rows.size() < size) {
                rows.add(new ViewRow<>(
                        row.getString(1),
                        new Listing(
                                row.getString(2),
                                row.getString(3),
                                row.getLong(4),
                                Instant.ofEpochMilli(row.getLong(5)))));
            }
        }
        return rows;
    }

    /** Reads on another thread, as an application must that may not block the caller. */
    CompletableFuture<List<ViewRow<Listing>>> pageAsync(String seller, int size) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return page(seller, size);
                    } catch (SQLException failed) {
                        throw new CompletionException(failed);
                    }
                },
                reader);
    }

    /** Inserts in the same order as {@link RowCopies}, so that the rows of a seller are scattered in both tables. */
    private void insertLots(int sellers) throws SQLException {
        connection.setAutoCommit(false);
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO lot VALUES (?, ?, ?, ?, ?)")) {
            for (int item = 0; item < Lots.PER_SELLER; item++) {
                for (int seller = 0; seller < sellers; seller++) {
                    int lot = seller * Lots.PER_SELLER + item;
                    Listing listing = Lots.listing(lot, 0);
                    insert.setString(1, Lots.id(lot));
                    insert.setString(2, listing.seller());
                    insert.setString(3, listing.title());
                    insert.setLong(4, listing.price());
                    insert.setLong(5, listing.ends().toEpochMilli());
                    insert.addBatch();
                }
                insert.executeBatch();
            }
        }
        connection.setAutoCommit(true);
    }
}
