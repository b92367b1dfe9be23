package dev.muster.persistence.provider;

import com.typesafe.config.Config;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.sqlite.LockedJournal;
import dev.muster.persistence.sqlite.Retirement;
import dev.muster.persistence.sqlite.ServedFile;
import dev.muster.persistence.sqlite.SqliteFile;
import dev.muster.persistence.sqlite.SqliteSettings;
import dev.muster.persistence.sqlite.SqliteStore;
import dev.muster.persistence.store.DatabaseStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** Provides the store in an SQLite file, which the nodes of one machine share. */
public final class SqliteProvider implements StoreProvider {
    private static final String DRIVER = "org.sqlite.JDBC";

    /**
     * Returns whether a journal file exists and its data has not been moved to another store. In case of doubt it has
     * not, so that {@link #check} reports the problem.
     */
    public static boolean hasStore(Path file) {
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        if (!Files.isDirectory(directory) || Files.notExists(file)) {
            return false;
        }
        try {
            Class.forName(DRIVER, false, SqliteProvider.class.getClassLoader());
            return !Retirement.isRetired(file);
        } catch (ClassNotFoundException missing) {
            return true;
        }
    }

    @Override
    public String name() {
        return "sqlite";
    }

    @Override
    public String driverClass() {
        return DRIVER;
    }

    /** Concurrent recoveries share a transaction. */
    @Override
    public Map<String, Object> pekkoDefaults() {
        return Map.of("pekko.persistence.max-concurrent-recoveries", 256);
    }

    @Override
    public void validateSettings(Config config) {
        SqliteSettings.from(config);
    }

    @Override
    public StoreDescription describe(Config config) {
        Path file = fileOf(config);
        return new StoreDescription(
                "SQLite",
                file.toString(),
                file,
                "muster ctl journal backup",
                "give all nodes on this machine the same data directory (muster.data; a relative path depends on the working directory), or give all nodes the same PostgreSQL database or Cassandra keyspace");
    }

    @Override
    public CheckedStore check(Config config) {
        Path directory = Objects.requireNonNull(fileOf(config).getParent());
        try {
            SqliteFile.createFolder(directory);
        } catch (IOException e) {
            throw new IllegalStateException(
                    "cannot create the journal's directory " + directory
                            + "; a file may be in its place, or its parent is not writable: set muster.data to a writable directory",
                    e);
        }
        Path file = fileOf(config).normalize();
        return new CheckedStore(
                SqliteFile.check(file),
                String.valueOf(file.getParent()),
                "",
                SqliteFile.findRisks(SqliteSettings.from(config)));
    }

    @Override
    public ServedStore serve(ClassicActorSystemProvider system, CheckedStore checked) {
        Config config = system.classicSystem().settings().config();
        ServedFile file = ServedFile.open(config);
        system.classicSystem().registerOnTermination(file::close);
        StoreHealth.of(system).watch(file::fault);
        return new Served(file, fileOf(config));
    }

    @Override
    public void prepareRestore(Config config) {
        LockedJournal.requireUnused(fileOf(config));
    }

    @Override
    public DatabaseStore storeOf(ClassicActorSystemProvider system) {
        return SqliteStore.of(system);
    }

    /** Acquiring a fence is a write, and recoveries must leave room in the queue for the others. */
    @Override
    public int maxDirectRecoveries(Config config) {
        return Math.max(1, SqliteSettings.from(config).queueWrites() / 4);
    }

    private static Path fileOf(Config config) {
        return Path.of(config.getString("muster.persistence.sqlite.file")).toAbsolutePath();
    }

    private record Served(ServedFile file, Path path) implements ServedStore {
        @Override
        public CompletionStage<String> summarize() {
            return file.contents()
                    .exceptionally(failure -> "cannot be read now")
                    .thenApply(contents -> "journal " + path + " (" + contents + ")");
        }

        @Override
        public String marker() {
            return file.mark();
        }

        @Override
        public CompletionStage<Boolean> hasMarker(String marker) {
            return file.hasMark(marker);
        }
    }
}
