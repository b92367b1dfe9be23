package dev.muster.persistence.sqlite;

import dev.muster.persistence.StoreFault;
import dev.muster.persistence.StoreHealth;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * One open file, shared by all journals, snapshot and state stores of this JVM that name it. The last one to close it ends its
 * threads and connections; then it can be opened again.
 */
public final class SqliteStore implements AutoCloseable {
    private static final Map<Path, SqliteStore> OPEN_STORES = new HashMap<>();

    private final SqliteSettings settings;
    private final PinnedFile file;
    private final SqliteFaultTracker faultTracker = new SqliteFaultTracker();
    private final SqliteWriter writer;
    private final SqliteReaderPool readers;
    /** Guarded by {@link #OPEN_STORES}. */
    private int referenceCount;

    private SqliteStore(SqliteSettings settings) {
        this.settings = settings;
        this.file = new PinnedFile(settings);
        this.writer = new SqliteWriter(settings, file, faultTracker);
        this.readers = new SqliteReaderPool(settings, file, faultTracker);
    }

    /**
     * Opens the file that the actor system's configuration names, or joins those that have it open. If the file cannot be used now, all that
     * is asked of it fails with the reason until it can.
     *
     * @throws IllegalStateException if the file is open with other settings
     */
    static SqliteStore open(ActorSystem system) {
        SqliteStore store = open(SqliteSettings.from(system.settings().config()));
        StoreHealth.of(system).watch(store::fault);
        return store;
    }

    /**
     * As for an actor system that is configured so, but nobody is told of its faults.
     *
     * @throws IllegalStateException if the file is open with other settings
     */
    public static SqliteStore open(SqliteSettings settings) {
        synchronized (OPEN_STORES) {
            SqliteStore store = OPEN_STORES.get(settings.file());
            if (store == null) {
                store = new SqliteStore(settings);
                store.writer.start();
                CompletableFuture<?> unused = store.write(db -> 0); // what is wrong is to be known at once
                OPEN_STORES.put(settings.file(), store);
            } else if (!store.settings.equals(settings)) {
                throw new IllegalStateException("The journal file [" + settings.file()
                        + "] is open in this process with other settings: " + store.settings);
            }
            store.referenceCount++;
            return store;
        }
    }

    <T extends @Nullable Object> CompletableFuture<T> write(JournalConnection.SqlWork<T> work) {
        return writer.submit(work);
    }

    <T extends @Nullable Object> CompletableFuture<T> read(JournalConnection.SqlWork<T> read) {
        return readers.submit(read);
    }

    /** Whether one of the {@link FileMarkers} is in the file; fails if the file cannot be read now, or is not in its place. */
    public CompletableFuture<Boolean> hasMarker(String marker) {
        return read(db -> {
            boolean isPresent = FileMarkers.contains(db, marker);
            file.requireInPlace();
            return isPresent;
        });
    }

    /** Why it takes no writes, if so. */
    public Optional<StoreFault> fault() {
        return file.fault().or(faultTracker::fault);
    }

    @Override
    public void close() {
        synchronized (OPEN_STORES) {
            referenceCount--;
            if (referenceCount == 0) {
                OPEN_STORES.remove(settings.file());
                writer.close();
                readers.close();
                file.close();
            }
        }
    }
}
