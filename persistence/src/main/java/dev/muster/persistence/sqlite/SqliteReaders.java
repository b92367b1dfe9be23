package dev.muster.persistence.sqlite;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.StoreFault;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** A few threads that read one file, each read on a connection of its own. In WAL mode they do not wait for writers. */
final class SqliteReaders implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(SqliteReaders.class);
    private static final int LONGEST_QUEUE = 100_000;
    private static final long IDLE_SECONDS = 10;

    private final SqliteSettings settings;
    private final PinnedFile file;
    private final Condition condition;
    private final ThreadPoolExecutor threads;
    private final Deque<Statements> idle = new ArrayDeque<>();
    /** Guarded by {@link #idle}. A read that outlives the wait of {@link #close} closes its own connection. */
    private boolean isClosed;

    SqliteReaders(SqliteSettings settings, PinnedFile file, Condition condition) {
        this.settings = settings;
        this.file = file;
        this.condition = condition;
        AtomicInteger number = new AtomicInteger();
        this.threads = new ThreadPoolExecutor(
                settings.readers(),
                settings.readers(),
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(LONGEST_QUEUE),
                task -> {
                    Thread thread = new Thread(task, "muster-sqlite-reader-" + number.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                });
        threads.allowCoreThreadTimeOut(true);
    }

    /** Reads on one of the threads; the future fails at once if too many reads wait or the readers are closed. */
    <T extends @Nullable Object> CompletableFuture<T> submit(Statements.Work<T> read) {
        CompletableFuture<T> future = new CompletableFuture<>();
        try {
            threads.execute(() -> run(read, future));
        } catch (RejectedExecutionException refused) {
            future.completeExceptionally(new IllegalStateException(
                    "The journal file [" + settings.file() + "] is closed or has too many reads waiting.", refused));
        }
        return future;
    }

    /** Lets the reads that were submitted finish, for at most 10 s, refuses later ones, and closes the connections. */
    @Override
    public void close() {
        threads.shutdown();
        try {
            threads.awaitTermination(IDLE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        synchronized (idle) {
            isClosed = true;
            idle.forEach(Statements::abandon);
            idle.clear();
        }
    }

    private <T extends @Nullable Object> void run(Statements.Work<T> read, CompletableFuture<T> future) {
        Statements statements = null;
        try {
            statements = takeIdle();
            if (statements == null) {
                statements = file.open();
            }
            T result = read.run(statements);
            giveBack(statements);
            future.complete(result);
        } catch (Throwable failed) { // Pekko's serialization throws checked exceptions that it does not declare
            if (statements != null) {
                statements.abandon();
            }
            future.completeExceptionally(failed instanceof SQLException sql ? explained(sql) : failed);
        }
    }

    /** Damage shows when it is read, and stays; all else the next write will find out. */
    private SQLException explained(SQLException failed) {
        SQLException explained = SqliteFailure.explained(settings.file(), failed);
        if (SqliteFailure.kind(explained) == StoreFault.Kind.DAMAGED && condition.failed(explained)) {
            LOG.error("[{}] cannot be read", settings.file(), explained);
        }
        return explained;
    }

    private @Nullable Statements takeIdle() {
        synchronized (idle) {
            return idle.poll();
        }
    }

    private void giveBack(Statements statements) {
        synchronized (idle) {
            if (!isClosed) {
                idle.push(statements);
                return;
            }
        }
        statements.abandon();
    }
}
