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
final class LogSync {
    private final Executor executor;
    private final Runnable force;
    /** Up to where events have been read. */
    private final AtomicLong read = new AtomicLong();

    private volatile long synced;

    /**
     * For one file.
     *
     * @param executor may block
     * @param force brings the log to the disk
     */
    LogSync(Executor executor, Runnable force) {
        this.executor = executor;
        this.force = force;
    }

    /** For a journal. With {@code synchronous = OFF} nothing is promised, so it costs nothing. */
    static LogSync of(SqliteSettings settings, Executor executor) {
        Path log = JournalFiles.logOf(settings.file());
        return new LogSync(
                executor, settings.synchronous() == SqliteSettings.Synchronous.OFF ? () -> {} : () -> force(log));
    }

    private static void force(Path log) {
        try (FileChannel channel = FileChannel.open(log, StandardOpenOption.WRITE)) {
            channel.force(false);
        } catch (NoSuchFileException none) {
            // All of it is in the journal's file, which SQLite has forced before it deleted the log.
        } catch (IOException failed) {
            throw new UncheckedIOException("cannot bring " + log + " to the disk", failed);
        }
    }

    /** The same page once its events are on the disk. */
    CompletionStage<LogTable.Page> whenSynced(LogTable.Page page) {
        if (page.events().isEmpty() || page.readTo() <= synced) {
            return CompletableFuture.completedFuture(page);
        }
        read.accumulateAndGet(page.readTo(), Math::max);
        return CompletableFuture.supplyAsync(() -> sync(page), executor);
    }

    private synchronized LogTable.Page sync(LogTable.Page page) {
        if (page.readTo() > synced) {
            long covered = read.get();
            force.run();
            synced = covered;
        }
        return page;
    }
}
