package dev.muster.persistence.sqlite;

import com.typesafe.config.Config;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;

/**
 * The settings of the SQLite store, read from {@code muster.persistence.sqlite}. All users of one file in a JVM must
 * have equal settings.
 *
 * @param file the path of the database file, which must be on a local disk. It is made absolute and normalized. The
 *     file and its directory are created if they are missing. Key {@code file}, no default
 * @param synchronous the durability of acknowledged writes. Key {@code synchronous}, default {@code FULL}
 * @param queueWrites how many writes may be queued for the writer thread before further ones fail. Key
 *     {@code queue-writes}, 1 to 1,000,000, default 8192
 * @param batchWrites the maximum number of queued writes per transaction. Key {@code batch-writes}, 1 to 100,000,
 *     default 512
 * @param busyTimeout how long a write waits in total for another process to release the write lock before it fails.
 *     Keep it below the callers' timeout. Key {@code busy-timeout}, 10 ms to 60 s, default 3 s
 * @param readers how many replays and snapshot loads run concurrently. Key {@code readers}, 1 to 64, default 2
 */
public record SqliteSettings(
        Path file, Synchronous synchronous, int queueWrites, int batchWrites, Duration busyTimeout, int readers) {

    private static final String ROOT = "muster.persistence.sqlite";

    /** The durability of acknowledged writes, which corresponds to SQLite's {@code PRAGMA synchronous}. */
    public enum Synchronous {
        /**
         * Writes survive a process crash, but a power failure can corrupt the whole file. Use it only for disposable
         * data, such as in tests.
         */
        OFF,
        /**
         * Writes survive a process crash. After a power failure the file is intact, but the latest writes may be
         * missing.
         */
        NORMAL,
        /** Writes also survive a power failure, at the cost of one fsync per commit, which concurrent writes share. */
        FULL
    }

    /**
     * Normalizes the path and validates the settings.
     *
     * @throws IllegalArgumentException if a value is out of range; the message names its key
     */
    public SqliteSettings {
        file = file.toAbsolutePath().normalize();
        requireRange("queue-writes", queueWrites, 1_000_000);
        requireRange("batch-writes", batchWrites, 100_000);
        requireRange("readers", readers, 64);
        if (busyTimeout.compareTo(Duration.ofMillis(10)) < 0 || busyTimeout.compareTo(Duration.ofSeconds(60)) > 0) {
            throw new IllegalArgumentException(
                    ROOT + ".busy-timeout must be 10 ms to 60 s, was " + busyTimeout.toMillis() + " ms");
        }
    }

    /** Returns the default settings for {@code file}. */
    public static SqliteSettings of(Path file) {
        return new SqliteSettings(file, Synchronous.FULL, 8192, 512, Duration.ofSeconds(3), 2);
    }

    /**
     * Reads the settings from the root configuration of an actor system.
     *
     * @throws IllegalArgumentException if the file is not set or a value is out of range; the message names its key
     */
    public static SqliteSettings from(Config config) {
        Config sqlite = config.getConfig(ROOT);
        String file = sqlite.getString("file");
        if (file.isBlank()) {
            throw new IllegalArgumentException(ROOT + ".file must be the path of the journal's file, was empty");
        }
        return new SqliteSettings(
                Path.of(file),
                parseSynchronous(sqlite.getString("synchronous")),
                sqlite.getInt("queue-writes"),
                sqlite.getInt("batch-writes"),
                sqlite.getDuration("busy-timeout"),
                sqlite.getInt("readers"));
    }

    /** Returns a copy with the given {@link #busyTimeout}, which must be 10 ms to 60 s. */
    public SqliteSettings withBusyTimeout(Duration timeout) {
        return new SqliteSettings(file, synchronous, queueWrites, batchWrites, timeout, readers);
    }

    /** Returns a copy with the given {@link #queueWrites}, which must be 1 to 1,000,000. */
    public SqliteSettings withQueueWrites(int writes) {
        return new SqliteSettings(file, synchronous, writes, batchWrites, busyTimeout, readers);
    }

    /** Returns a copy with the given {@link #synchronous} mode. */
    public SqliteSettings withSynchronous(Synchronous value) {
        return new SqliteSettings(file, value, queueWrites, batchWrites, busyTimeout, readers);
    }

    private static Synchronous parseSynchronous(String name) {
        return switch (name.toUpperCase(Locale.ROOT)) {
            case "OFF" -> Synchronous.OFF;
            case "NORMAL" -> Synchronous.NORMAL;
            case "FULL" -> Synchronous.FULL;
            default ->
                throw new IllegalArgumentException(
                        ROOT + ".synchronous must be OFF, NORMAL or FULL, was \"" + name + "\"");
        };
    }

    private static void requireRange(String key, int value, int max) {
        if (value < 1 || value > max) {
            throw new IllegalArgumentException(ROOT + "." + key + " must be 1 to " + max + ", was " + value);
        }
    }
}
