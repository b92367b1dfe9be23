package dev.muster.persistence.sqlite;

import dev.muster.membership.Witness;
import dev.muster.membership.log.OneLineLogger;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import org.apache.pekko.actor.ActorSystem;
import org.slf4j.Logger;

/** The journal's file as a node looks at it before it starts. */
public final class SqliteFile {
    private static final Logger LOG = OneLineLogger.of(SqliteFile.class);
    private static final Duration BUSY_TIMEOUT = Duration.ofSeconds(3);

    private SqliteFile() {}

    /** Creates the folder of a journal if it is missing, so that no other user of the machine sees what is in it. */
    public static void createFolder(Path directory) throws IOException {
        OwnerOnlyFiles.createDirectory(directory);
    }

    /**
     * Opens the file for writing, creating it if missing, and closes it again. Waits up to 3 s for a lock. Reads the
     * schema, not every page: damage deep inside a file shows when it is read. Forgets the clusters that ran on the file if
     * no process has it open.
     *
     * @return the identity of the store: 32 hexadecimal digits, chosen at random when the file was created. Two nodes
     *     share a store exactly if they find the same one
     * @throws IllegalStateException if the file cannot serve as journal: one sentence that says why and what to do
     */
    public static String check(Path file) {
        try {
            String identity;
            try (JournalConnection db =
                    JournalConnection.open(SqliteSettings.of(file).withBusyTimeout(BUSY_TIMEOUT))) {
                db.begin();
                db.execute("ROLLBACK");
                identity = db.storeIdentity();
            }
            SqliteWitness.dropIfUnused(file);
            if (OwnerOnlyFiles.isWorldReadable(file)) {
                LOG.warn(
                        "The journal [{}] is readable by every user of this machine; make it private "
                                + "with: chmod o= {}*",
                        file,
                        file);
            }
            return identity;
        } catch (SQLException | IOException unusable) {
            throw new IllegalStateException(unusable.getMessage(), unusable);
        }
    }

    /** What keeps the record of the cluster {@code clusterName} in the file that {@code system} uses; lasts as long as that. */
    public static Witness witness(ActorSystem system, String clusterName) {
        SqliteWitness witness =
                new SqliteWitness(SqliteSettings.from(system.settings().config()), clusterName);
        system.registerOnTermination(witness::close);
        return witness;
    }
}
