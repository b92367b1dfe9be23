package dev.muster.persistence.sqlite;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Withholds events from event log readers until they are durable. With {@code synchronous = NORMAL}, a power failure
 * can lose the last writes, and their ordinals are then reused. A reader that had stored such an offset elsewhere would
 * skip the new events.
 *
 * <p>One fsync of the write-ahead log covers the writes of all processes, so it serves all waiting readers.
 */
final class WalSync {
    private final Executor executor;
    private final Runnable fsync;
    /** The highest event log position (ordinal) that any reader has read, which the next fsync will cover. */
    private final AtomicLong highestReadOrdinal = new AtomicLong();

    private volatile long syncedOrdinal;

    /**
     * Creates an instance for one file.
     *
     * @param executor runs the fsync, so it must allow blocking
     * @param fsync flushes the write-ahead log to disk
     */
    WalSync(Executor executor, Runnable fsync) {
        this.executor = executor;
        this.fsync = fsync;
    }

    /**
     * Creates the instance for a journal. With {@code synchronous = OFF} there is no durability guarantee, so it never
     * syncs.
     */
    static WalSync of(SqliteSettings settings, Executor executor) {
        Path walFile = JournalFiles.walPathOf(settings.file());
        return new WalSync(
                executor, settings.synchronous() == SqliteSettings.Synchronous.OFF ? () -> {} : () -> fsync(walFile));
    }

    private static void fsync(Path walFile) {
        try (FileChannel channel = FileChannel.open(walFile, StandardOpenOption.WRITE)) {
            channel.force(false);
        } catch (NoSuchFileException missing) {
            // All data is in the database file, which SQLite synced before it deleted the write-ahead log.
        } catch (IOException failed) {
            throw new UncheckedIOException("Failed to sync [" + walFile + "] to disk", failed);
        }
    }

    /** Completes with the page once its events are durable. */
    CompletionStage<EventLogQueries.LogPage> whenSynced(EventLogQueries.LogPage page) {
        return page.events().isEmpty() ? CompletableFuture.completedFuture(page) : whenSynced(page.readTo(), page);
    }

    /** Completes with a result once the writes up to an ordinal, which the caller has read, are durable. */
    <T> CompletableFuture<T> whenSynced(long ordinal, T result) {
        if (ordinal <= syncedOrdinal) {
            return CompletableFuture.completedFuture(result);
        }
        highestReadOrdinal.accumulateAndGet(ordinal, Math::max);
        return CompletableFuture.runAsync(() -> syncIfNeeded(ordinal), executor).thenApply(synced -> result);
    }

    private synchronized void syncIfNeeded(long ordinal) {
        if (ordinal > syncedOrdinal) {
            long covered = highestReadOrdinal.get();
            fsync.run();
            syncedOrdinal = covered;
        }
    }
}
