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
 * Keeps events back from readers until they survive a loss of power. With {@code synchronous = NORMAL} the last writes may be forgotten then, and their
 * numbers given again: whoever had read them, and written that elsewhere, would pass over new events. What is written to SQLite's log is on the disk when
 * the log is forced, whichever process has written it; one such call serves all who wait.
 */
final class WalSync {
    private final Executor executor;
    private final Runnable fsync;
    /** Up to where events have been read. */
    private final AtomicLong highestReadOrdinal = new AtomicLong();

    private volatile long syncedOrdinal;

    /**
     * For one file.
     *
     * @param executor may block
     * @param fsync brings the log to the disk
     */
    WalSync(Executor executor, Runnable fsync) {
        this.executor = executor;
        this.fsync = fsync;
    }

    /** For a journal. With {@code synchronous = OFF} nothing is promised, so it costs nothing. */
    static WalSync of(SqliteSettings settings, Executor executor) {
        Path walFile = JournalFiles.walPathOf(settings.file());
        return new WalSync(
                executor, settings.synchronous() == SqliteSettings.Synchronous.OFF ? () -> {} : () -> fsync(walFile));
    }

    private static void fsync(Path walFile) {
        try (FileChannel channel = FileChannel.open(walFile, StandardOpenOption.WRITE)) {
            channel.force(false);
        } catch (NoSuchFileException missing) {
            // All of it is in the journal's file, which SQLite has forced before it deleted the log.
        } catch (IOException failed) {
            throw new UncheckedIOException("Failed to sync [" + walFile + "] to disk", failed);
        }
    }

    /** The same page once its events are on the disk. */
    CompletionStage<EventLogQueries.LogPage> whenSynced(EventLogQueries.LogPage page) {
        if (page.events().isEmpty() || page.readTo() <= syncedOrdinal) {
            return CompletableFuture.completedFuture(page);
        }
        highestReadOrdinal.accumulateAndGet(page.readTo(), Math::max);
        return CompletableFuture.supplyAsync(() -> syncIfNeeded(page), executor);
    }

    private synchronized EventLogQueries.LogPage syncIfNeeded(EventLogQueries.LogPage page) {
        if (page.readTo() > syncedOrdinal) {
            long covered = highestReadOrdinal.get();
            fsync.run();
            syncedOrdinal = covered;
        }
        return page;
    }
}
