package dev.muster.persistence.postgresql.connection;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Counts the transactions of one thread, in step with a row of the {@code writer} table.
 *
 * <p>A standby receives commits in order. A server that has each thread's last acknowledged transaction therefore has
 * everything that this node was ever promised, and one that lacks it has lost writes. Neither the timeline nor the
 * system identifier could prove that.
 *
 * <p>A thread whose connection has failed moves on to a new row, which also keeps the abandoned transaction from taking
 * effect later. The counter therefore belongs to the thread, and not to the connection that it has borrowed.
 *
 * <p>While a transaction with an old snapshot is open, the server keeps every version of a row, and each update has to
 * walk over them. A thread therefore moves on to a new row regularly. It then removes the row before the previous one,
 * but not the previous one itself, which remains its only evidence if the move is never acknowledged.
 */
final class WriteCounter {
    /** Rows stay for at least this long after their last write; see {@link Housekeeping}. */
    static final Duration ROW_RETENTION = Duration.ofDays(7);

    /**
     * How long a count is checked. It is far below {@link #ROW_RETENTION}, so that a removed row does not look like a loss.
     */
    private static final Duration MAX_AGE = Duration.ofDays(1);

    /** The versions of a row fill one or two pages. */
    private static final int MAX_WRITES_PER_ROW = 200;

    /** A writer's row, as it is after one of its transactions. */
    record Count(long writerId, long writes, long atNanos) {
        boolean isRecent() {
            return System.nanoTime() - atNanos < MAX_AGE.toNanos();
        }
    }

    private volatile @Nullable Count acknowledged;
    private boolean needsNewRow;
    private long obsoleteWriterId;

    /** Returns whether the next transaction must call {@code start_writer}. Only the owning thread calls this. */
    boolean needsNewRow() {
        return needsNewRow || lastAcknowledged() == null;
    }

    /** Returns the count for the next transaction. Only the owning thread calls this. */
    Count next() {
        Count last = acknowledged;
        return last == null || needsNewRow
                ? new Count(RandomIds.next(), 1, System.nanoTime())
                : new Count(last.writerId(), last.writes() + 1, System.nanoTime());
    }

    void onAcknowledged(Count count) {
        Count last = acknowledged;
        if (last != null && last.writerId() != count.writerId()) {
            obsoleteWriterId = last.writerId();
        }
        acknowledged = count;
        needsNewRow = count.writes() >= MAX_WRITES_PER_ROW;
    }

    /** Returns the row that was in use before the acknowledged one, or 0. Only the owning thread calls this. */
    long obsoleteWriterId() {
        return obsoleteWriterId;
    }

    /** Moves on to another row, because an abandoned transaction may hold the lock on the current one. */
    void abandonRow() {
        needsNewRow = true;
    }

    /** Returns the count that the server must have, or null if there is no recent one. Thread safe. */
    @Nullable
    Count lastAcknowledged() {
        Count last = acknowledged;
        return last != null && last.isRecent() ? last : null;
    }
}
