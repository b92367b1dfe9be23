package dev.muster.persistence.sqlite;

import com.typesafe.config.Config;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.persistence.health.StoreFault;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * A running node's handle on its SQLite journal file. It lets two nodes verify that they use the same file and not
 * copies of it: each node writes a random marker into the file, and the other looks for it. Thread safe.
 */
public final class ServedFile implements AutoCloseable {
    /** The number of entities at which counting stops, so that the query stays fast. */
    private static final int MAX_COUNTED = 100_000;

    /**
     * Counts the entities that have stored data, up to a limit. It excludes Muster's internal persistence ids, which
     * start with "muster" and a space; entity type names cannot contain a space.
     */
    private static final String COUNT_ENTITIES =
            "SELECT count(*) FROM (SELECT persistence_id FROM (SELECT persistence_id FROM entity"
                    + " UNION ALL SELECT persistence_id FROM state) WHERE persistence_id NOT GLOB 'muster *' LIMIT ?)";

    private final OpenJournalFile store;
    private final String mark;

    private ServedFile(OpenJournalFile store, String mark) {
        this.store = store;
        this.mark = mark;
    }

    /**
     * Opens the file, creating it if it is missing, and writes a new marker into it. Waits for the write lock for up to
     * {@code muster.persistence.sqlite.busy-timeout} (3 s by default). The caller must close the result.
     *
     * @param config the root configuration of an actor system
     * @throws IllegalArgumentException if a setting is out of range
     * @throws IllegalStateException if the file cannot be used as a journal; the message gives the cause and the remedy
     */
    public static ServedFile open(Config config) {
        OpenJournalFile store = OpenJournalFile.open(SqliteSettings.from(config));
        try {
            return new ServedFile(store, store.write(FileMarkers::insertNew).join());
        } catch (CompletionException failed) {
            store.close();
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            throw new IllegalStateException(cause.getMessage(), cause);
        }
    }

    /**
     * Returns the random marker that {@link #open} wrote. A copy of the file contains it only if the copy was made
     * afterward.
     */
    public String mark() {
        return mark;
    }

    /**
     * Checks whether the file contains another node's marker. The stage completes on one of the store's reader threads,
     * and fails if the file is unreadable or was moved or replaced.
     *
     * @param marker the other node's {@link #mark}
     */
    public CompletionStage<Boolean> hasMark(String marker) {
        return ContextualFuture.following(store.hasMarker(marker));
    }

    /**
     * Summarizes the file's contents for operators: {@code "new"}, or the number of entities with stored data, counted
     * up to 100,000. The stage completes on one of the store's reader threads.
     */
    public CompletionStage<String> contents() {
        return ContextualFuture.following(store.read(db -> db.queryLong(COUNT_ENTITIES, MAX_COUNTED + 1)))
                .thenApply(ServedFile::describeEntityCount);
    }

    private static String describeEntityCount(long entities) {
        if (entities == 0) {
            return "new";
        }
        return entities > MAX_COUNTED
                ? "more than " + MAX_COUNTED + " entities"
                : entities + (entities == 1 ? " entity" : " entities");
    }

    /**
     * Returns the fault that prevents writes, if any. Also checks that the file was not moved or replaced. Does not
     * wait for a lock.
     */
    public Optional<StoreFault> fault() {
        return store.fault();
    }

    /** Releases this handle. The file is closed when its last user in this JVM releases it. */
    @Override
    public void close() {
        store.close();
    }
}
