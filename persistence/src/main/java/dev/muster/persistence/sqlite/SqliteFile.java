package dev.muster.persistence.sqlite;

import dev.muster.membership.record.Witness;
import dev.muster.membership.risk.Risk;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.ActorSystem;
import org.sqlite.SQLiteConfig;

/** Startup checks and cluster record access for the SQLite store. A node calls these methods while it starts. */
public final class SqliteFile {
    static final Duration BUSY_TIMEOUT = Duration.ofSeconds(3);

    /** The first version without the WAL-reset bug; see https://sqlite.org/wal.html#walresetbug. */
    private static final int[] MIN_VERSION = {3, 51, 3};

    private SqliteFile() {}

    /**
     * Creates a journal's directory if it is missing, accessible only to its owner on POSIX systems. An existing
     * directory keeps its permissions.
     *
     * @throws IOException if the directory cannot be created
     */
    public static void createFolder(Path directory) throws IOException {
        OwnerOnlyFiles.createDirectory(directory);
    }

    /**
     * Verifies that the file is usable by opening it for writing and closing it again. Creates the file if it is
     * missing, and waits up to 3 s for the write lock. It reads only the schema, so damage elsewhere in the file
     * surfaces when that data is read. If no process has the file open, this also deletes the records of the clusters
     * that ran on it.
     *
     * @return the identity of the store: 32 hexadecimal digits, chosen at random when the file was created. Nodes that
     *     share the file get the same identity, but so do copies of the file; see {@link ServedFile}
     * @throws IllegalStateException if the file cannot be used as a journal; the message gives the cause and the remedy
     */
    public static String check(Path file) {
        try {
            String identity;
            try (JournalConnection db =
                    JournalConnection.open(SqliteSettings.of(file).withBusyTimeout(BUSY_TIMEOUT))) {
                db.begin();
                db.execute("ROLLBACK");
                requireNotRetired(file, db);
                identity = db.storeIdentity();
            }
            SqliteWitness.dropClusterRecordsIfFileUnused(file);
            return identity;
        } catch (SQLException unusable) {
            throw new IllegalStateException(unusable.getMessage(), unusable);
        }
    }

    /**
     * Returns what is unsafe about the driver, the settings and the file, which must exist.
     *
     * @throws IllegalStateException if the driver's version or the file's permissions cannot be read
     */
    public static List<Risk> findRisks(SqliteSettings settings) {
        List<Risk> risks = new ArrayList<>();
        findRiskOfVersion(readVersion(settings.file())).ifPresent(risks::add);
        if (settings.synchronous() != SqliteSettings.Synchronous.FULL) {
            risks.add(new Risk(
                    "unflushed-writes",
                    "muster.persistence.sqlite.synchronous is " + settings.synchronous()
                            + ", so a power failure loses acknowledged writes; remove the setting"));
        }
        try {
            if (OwnerOnlyFiles.isWorldReadable(settings.file())) {
                risks.add(new Risk(
                        "world-readable-journal",
                        "every user of this machine can read the journal; run chmod o= " + settings.file()
                                + "* to make it private"));
            }
        } catch (IOException unreadable) {
            throw new IllegalStateException("cannot read the permissions of " + settings.file(), unreadable);
        }
        return risks;
    }

    /** The application's dependency management chooses the driver, and with it the version of SQLite. */
    private static String readVersion(Path file) {
        try (Connection connection = SqliteConnections.open(file, ":memory:", new SQLiteConfig())) {
            return connection.getMetaData().getDatabaseProductVersion();
        } catch (SQLException unreadable) {
            throw new IllegalStateException(
                    "cannot read the version of SQLite: " + unreadable.getMessage(), unreadable);
        }
    }

    static Optional<Risk> findRiskOfVersion(String version) {
        boolean isSafe = version.matches("\\d{1,9}(\\.\\d{1,9})+")
                && Arrays.compare(
                                Arrays.stream(version.split("\\.", -1))
                                        .mapToInt(Integer::parseInt)
                                        .toArray(),
                                MIN_VERSION)
                        >= 0;
        return isSafe
                ? Optional.empty()
                : Optional.of(new Risk(
                        "outdated-sqlite",
                        "the driver contains SQLite " + version + ", which can corrupt a journal that several"
                                + " processes share; use org.xerial:sqlite-jdbc 3.51.3.0 or later. Spring Boot selects"
                                + " the version, so there set the build property sqlite-jdbc.version"));
    }

    private static void requireNotRetired(Path file, JournalConnection db) throws SQLException {
        try (ResultSet trigger = db.query(Retirement.SELECT_TRIGGER)) {
            Optional<String> notice = Retirement.readNotice(trigger);
            if (notice.isPresent()) {
                throw new SQLException("The journal file [" + file + "] is retired. " + notice.get());
            }
        }
    }

    /**
     * Returns a {@link Witness} that stores the membership record of the cluster {@code clusterName} in the journal
     * file of {@code system}. It is closed when {@code system} terminates.
     */
    public static Witness witness(ActorSystem system, String clusterName) {
        SqliteWitness witness =
                new SqliteWitness(SqliteSettings.from(system.settings().config()), clusterName);
        system.registerOnTermination(witness::close);
        return witness;
    }
}
