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
    private static final Map<Path, SqliteStore> OPEN = new HashMap<>();

    private final SqliteSettings settings;
    private final PinnedFile file;
    private final Condition condition = new Condition();
    private final SqliteWriter writer;
    private final SqliteReaders readers;
    /** Guarded by {@link #OPEN}. */
    private int users;

    private SqliteStore(SqliteSettings settings) {
        this.settings = settings;
        this.file = new PinnedFile(settings);
        this.writer = new SqliteWriter(settings, file, condition);
        this.readers = new SqliteReaders(settings, file, condition);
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
        synchronized (OPEN) {
            SqliteStore store = OPEN.get(settings.file());
            if (store == null) {
                store = new SqliteStore(settings);
                store.writer.start();
                CompletableFuture<?> unused = store.write(statements -> 0); // what is wrong is to be known at once
                OPEN.put(settings.file(), store);
            } else if (!store.settings.equals(settings)) {
                throw new IllegalStateException("The journal file [" + settings.file()
                        + "] is open in this process with other settings: " + store.settings);
            }
            store.users++;
            return store;
        }
    }

    <T extends @Nullable Object> CompletableFuture<T> write(Statements.Work<T> work) {
        return writer.submit(work);
    }

    <T extends @Nullable Object> CompletableFuture<T> read(Statements.Work<T> read) {
        return readers.submit(read);
    }

    /** Whether one of the {@link Marks} is in the file; fails if the file cannot be read now, or is not in its place. */
    public CompletableFuture<Boolean> hasMark(String mark) {
        return read(statements -> {
            boolean isThere = Marks.isThere(statements, mark);
            file.requireInPlace();
            return isThere;
        });
    }

    /** Why it takes no writes, if so. */
    public Optional<StoreFault> fault() {
        return file.fault().or(condition::fault);
    }

    @Override
    public void close() {
        synchronized (OPEN) {
            users--;
            if (users == 0) {
                OPEN.remove(settings.file());
                writer.close();
                readers.close();
                file.close();
            }
        }
    }
}
