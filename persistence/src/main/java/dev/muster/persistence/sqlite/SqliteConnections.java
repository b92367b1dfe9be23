package dev.muster.persistence.sqlite;

import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;
import org.sqlite.JDBC;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;

/**
 * Opens JDBC connections directly through the SQLite driver. {@code DriverManager} registers only the drivers of the
 * first class loader that used it, which in a web container or a test may not be Muster's.
 */
public final class SqliteConnections {
    private SqliteConnections() {}

    /** Opens a connection, creating the file if it is missing unless {@code config} forbids that. */
    public static SQLiteConnection open(Path file, SQLiteConfig config) throws SQLException {
        return open(file, file.toString(), config);
    }

    /**
     * Opens a connection to {@code file}, passing a different name for it to SQLite.
     *
     * @param pathOrUri the name to pass, which may be a URI with parameters
     */
    public static SQLiteConnection open(Path file, String pathOrUri, SQLiteConfig config) throws SQLException {
        Path absolute = file.toAbsolutePath();
        Path directory = absolute.getParent();
        NativeLibrary.load(directory == null ? absolute : directory);
        Properties properties = config.toProperties();
        // Disable the retrieval of generated keys, for which the driver runs an extra statement after each insert.
        // Older drivers have no setter for this property.
        properties.setProperty("jdbc.get_generated_keys", "false");
        SQLiteConnection connection = JDBC.createConnection(JDBC.PREFIX + pathOrUri, properties);
        // On macOS, a plain fsync leaves the data in the drive's cache. Other systems ignore this pragma. The driver's
        // own option for it has no effect.
        try (Statement statement = connection.createStatement()) {
            statement.execute("PRAGMA fullfsync = ON");
        } catch (SQLException failed) {
            connection.close();
            throw failed;
        }
        return connection;
    }
}
