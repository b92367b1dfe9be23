package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.Slices;
import dev.muster.persistence.sqlite.SqliteFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates a realistic journal: 20 entities with 100 interleaved events each, 10 snapshots and 30 states. Some rows span
 * several pages.
 */
final class SampleJournal {
    static final int ENTITIES = 20;
    static final int EVENTS = 2000;
    static final int SNAPSHOTS = 10;
    static final int STATES = 30;

    private static final String NUMBERS =
            "WITH RECURSIVE numbers (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM numbers WHERE i < %d) ";

    private SampleJournal() {}

    static Path make(Path file) throws SQLException {
        SqliteFile.check(file);
        try (Connection connection = connect(file);
                Statement statement = connection.createStatement();
                PreparedStatement entity =
                        connection.prepareStatement("INSERT INTO entity VALUES (?1, ?2, ?3, 7, 1980 + ?1, 100)")) {
            connection.setAutoCommit(false);
            for (int i = 1; i <= ENTITIES; i++) {
                entity.setInt(1, i);
                entity.setString(2, id(i));
                entity.setInt(3, Slices.of(id(i)));
                entity.executeUpdate();
            }
            statement.execute(NUMBERS.formatted(EVENTS) + """
                    INSERT INTO event SELECT i, max(0, i - 20), (i - 1) % 20 + 1, (i - 1) / 20 + 1, 1700000000000 + i, 'w', '', 20, '',
                        randomblob(iif(i % 100 = 0, 9000, 80)), NULL, NULL, NULL
                    FROM numbers""");
            statement.execute(NUMBERS.formatted(SNAPSHOTS) + """
                    INSERT INTO snapshot SELECT persistence_id, 50, i, 20, 'Cart', randomblob(i * 1000), NULL, NULL, NULL
                    FROM numbers JOIN entity ON entity = i""");
            statement.execute(NUMBERS.formatted(STATES) + """
                    INSERT INTO state SELECT 'Flag|' || i, 3, i, i, 20, 'Flag', randomblob(i * 10) FROM numbers""");
            statement.execute("UPDATE store SET ordinal = " + EVENTS);
            connection.commit();
        }
        return file;
    }

    /** Creates a SQLite database of another application. */
    static Path foreign(Path file) throws SQLException {
        try (Connection connection = connect(file);
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE theirs (x)");
        }
        return file;
    }

    /** Returns the persistence id of an entity, numbered from 1. */
    static String id(int entity) {
        return "Cart|'Zoë' [" + entity + "]";
    }

    /** Returns the leaf pages of a table or index, without overflow pages. */
    static List<Integer> pagesOf(Path file, String name) throws SQLException {
        List<Integer> pages = new ArrayList<>();
        for (String page : texts(
                file, "SELECT pageno FROM dbstat WHERE pagetype = 'leaf' AND name = '" + name + "' ORDER BY pageno")) {
            pages.add(Integer.valueOf(page));
        }
        return pages;
    }

    /** Overwrites a 4096-byte page with zeros. */
    static void wipe(Path file, int page) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek((page - 1) * 4096L);
            bytes.write(new byte[4096]);
        }
    }

    /** Returns the first column of a query's result. */
    static List<String> texts(Path file, String query) throws SQLException {
        return texts(file, "SELECT 1", query);
    }

    /** Executes {@code preparation}, then returns the first column of the query's result. */
    static List<String> texts(Path file, String preparation, String query) throws SQLException {
        List<String> texts = new ArrayList<>();
        try (Connection connection = connect(file);
                Statement statement = connection.createStatement()) {
            statement.execute(preparation);
            try (ResultSet rows = statement.executeQuery(query)) {
                while (rows.next()) {
                    texts.add(rows.getString(1));
                }
            }
        }
        return texts;
    }

    static Connection connect(Path file) throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + file);
    }
}
