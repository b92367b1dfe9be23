package dev.muster.persistence.sqlite;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Properties;
import org.sqlite.JDBC;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;

/**
 * Opens connections by SQLite's driver itself: {@code DriverManager} knows only the drivers of the class loader that came first, which in a web
 * container or a test need not be ours.
 */
public final class SqliteConnections {
    private SqliteConnections() {}

    /** A connection to a file, which is made if it is missing unless the configuration says otherwise. */
    public static SQLiteConnection open(Path file, SQLiteConfig config) throws SQLException {
        return open(file, file.toString(), config);
    }

    /**
     * A connection to a file that SQLite shall know by another name.
     *
     * @param pathOrUri a path or a URI
     */
    public static SQLiteConnection open(Path file, String pathOrUri, SQLiteConfig config) throws SQLException {
        Path absolute = file.toAbsolutePath();
        Path directory = absolute.getParent();
        NativeLibrary.load(directory == null ? absolute : directory);
        Properties properties = config.toProperties();
        // The driver would ask for them with a new statement after each insertion. Earlier drivers know no method for
        // it.
        properties.setProperty("jdbc.get_generated_keys", "false");
        return JDBC.createConnection(JDBC.PREFIX + pathOrUri, properties);
    }
}
