package dev.muster.persistence.sqlite;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * An open journal file with its writer thread and reader pool, shared by all plugins in this JVM that use the same
 * path. It is reference counted: the last {@link #close} stops the threads and closes the connections, after which the
 * file can be opened again.
 */
public final class OpenJournalFile implements AutoCloseable {
    private static final Map<Path, OpenJournalFile> OPEN_STORES = new HashMap<>();

    private final SqliteSettings settings;
    private final PinnedFile file;
    private final SqliteFaultTracker faultTracker = new SqliteFaultTracker();

    /** The file owns its threads, because the nodes of one process share it and tools open it without a node. */
    private final NodeThreads threads = NodeThreads.standalone("muster-sqlite");

    private final SqliteWriter writer;
    private final SqliteReaderPool readers;
    private final SqliteReaderPool viewReaders;
    private final PagedEventReader pagedEvents = new PagedEventReader();
    /** The number of users that have opened this store and not yet closed it. Guarded by {@link #OPEN_STORES}. */
    private int referenceCount;

    private OpenJournalFile(SqliteSettings settings) {
        this.settings = settings;
        this.file = new PinnedFile(settings);
        this.writer = new SqliteWriter(settings, file, faultTracker, threads);
        this.readers = new SqliteReaderPool(settings, file, faultTracker, threads);
        this.viewReaders = new SqliteReaderPool(
                settings, file, faultTracker, threads, "muster-sqlite-view-reader", settings.readers() + 1);
    }

    /**
     * Opens or shares the file in the actor system's configuration, and registers it with {@link StoreHealth}. If the
     * file is unusable, operations fail with the cause until it becomes usable.
     *
     * @throws IllegalStateException if the file is already open with different settings
     */
    static OpenJournalFile open(ActorSystem system) {
        OpenJournalFile store = open(SqliteSettings.from(system.settings().config()));
        StoreHealth.of(system).watch(store::fault);
        return store;
    }

    /**
     * Opens or shares a file without registering it with {@link StoreHealth}.
     *
     * @throws IllegalStateException if the file is already open with different settings
     */
    public static OpenJournalFile open(SqliteSettings settings) {
        synchronized (OPEN_STORES) {
            OpenJournalFile store = OPEN_STORES.get(settings.file());
            if (store == null) {
                store = new OpenJournalFile(settings);
                store.writer.start();
                // An empty write reveals any fault immediately.
                CompletableFuture<?> unused = store.write(db -> 0);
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

    /** Like {@link #read}, on separate threads, so that the queries of views cannot delay recoveries. */
    <T> CompletableFuture<T> readViews(JournalConnection.SqlWork<T> read) {
        return viewReaders.submit(read);
    }

    PagedEventReader pagedEvents() {
        return pagedEvents;
    }

    /**
     * Checks whether the file contains a random token that another node wrote to prove that both share the file (see
     * {@link FileMarkers}). Fails if the file is unreadable or was moved or replaced.
     */
    public CompletableFuture<Boolean> hasMarker(String marker) {
        return read(db -> {
            boolean isPresent = FileMarkers.contains(db, marker);
            file.requireNotMovedOrReplaced();
            return isPresent;
        });
    }

    /** Returns the fault that prevents writes, if any. */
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
                viewReaders.close();
                threads.close();
                file.close();
            }
        }
    }
}
