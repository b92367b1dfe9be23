package dev.muster.runtime.view;

import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;

/** Counts the work of one view on one node, and limits how often its failures are logged. Thread safe. */
final class ViewCounters {
    private static final long LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    @GuardedBy("this")
    private long rowsWritten;

    @GuardedBy("this")
    private long failures;

    @GuardedBy("this")
    private long lastLogNanos;

    synchronized void onRowsWritten(int count) {
        rowsWritten += count;
    }

    synchronized void onFailure(long nowNanos, Runnable log) {
        if (failures++ == 0 || nowNanos - lastLogNanos >= LOG_INTERVAL_NANOS) {
            lastLogNanos = nowNanos;
            log.run();
        }
    }

    synchronized long rowsWritten() {
        return rowsWritten;
    }

    synchronized long failures() {
        return failures;
    }
}
