package dev.muster.persistence.sqlite;

import com.typesafe.config.Config;
import dev.muster.persistence.StoreFault;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * The journal's file while a node serves it. Two nodes find out whether they serve the same one, and not one a copy of the other, by what
 * one of them leaves in it and the other looks for. Thread safe.
 */
public final class ServedFile implements AutoCloseable {
    /** Up to where entities are counted, so that nobody waits for it. */
    private static final int MAX_COUNTED = 100_000;

    /** Muster's own notes have a space before the bar, which no type of entities has. */
    private static final String COUNT_ENTITIES =
            "SELECT count(*) FROM (SELECT persistence_id FROM (SELECT persistence_id FROM entity"
                    + " UNION ALL SELECT persistence_id FROM state) WHERE persistence_id NOT GLOB 'muster *' LIMIT ?)";

    private final SqliteStore store;
    private final String mark;

    private ServedFile(SqliteStore store, String mark) {
        this.store = store;
        this.mark = mark;
    }

    /**
     * Opens the file, creating it if missing, and leaves a mark in it. Waits for a lock up to the busy timeout.
     *
     * @param config a whole configuration, that of an actor system
     * @throws IllegalStateException if the file cannot serve as journal: one sentence that says why and what to do
     */
    public static ServedFile open(Config config) {
        SqliteStore store = SqliteStore.open(SqliteSettings.from(config));
        try {
            return new ServedFile(store, store.write(FileMarkers::insertNew).join());
        } catch (CompletionException failed) {
            store.close();
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            throw new IllegalStateException(cause.getMessage(), cause);
        }
    }

    /** The random text that was left in the file when it was opened. A copy has it only if it was made later. */
    public String mark() {
        return mark;
    }

    /** Whether the file has the mark of another node; fails if it cannot be read now, or is not in its place. */
    public CompletionStage<Boolean> hasMark(String marker) {
        return store.hasMarker(marker);
    }

    /** What is in the file, for people: "new", or how many entities have something stored. */
    public CompletionStage<String> contents() {
        return store.read(db -> db.queryLong(COUNT_ENTITIES, MAX_COUNTED + 1))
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

    /** Why the file takes no writes, if so. Looks at what stands in its place, and waits for nothing. */
    public Optional<StoreFault> fault() {
        return store.fault();
    }

    /** Closes the file, unless others in this process still use it. */
    @Override
    public void close() {
        store.close();
    }
}
