package dev.muster.persistence.sqlite;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreFault.Kind;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Tracks the current fault of a journal file. Thread safe. */
final class SqliteFaultTracker {
    @GuardedBy("this")
    private @Nullable StoreFault fault;

    synchronized Optional<StoreFault> fault() {
        return Optional.ofNullable(fault);
    }

    /** Whether a failure other than a lock has occurred since the last trial write that succeeded. */
    @GuardedBy("this")
    private boolean needsTrial;

    /**
     * Records a successful commit, and returns whether that cleared a fault. An ordinary commit only proves that the
     * lock is free, because it may have written little or nothing. No commit clears {@code DAMAGED}, because the damage
     * may be elsewhere in the file.
     */
    synchronized boolean recordSuccessAndCheckIfFaultCleared(boolean isTrial) {
        needsTrial &= !isTrial;
        boolean isCleared = hasTransientFault() && !needsTrial;
        if (isCleared) {
            fault = null;
        }
        return isCleared;
    }

    /** Records a failure of the file or its disk, and returns whether the kind of fault has changed. */
    synchronized boolean recordFailureAndCheckIfKindChanged(SQLException cause) {
        StoreFault previous = fault;
        needsTrial |= !SqliteErrors.isBusy(cause);
        if (previous == null || previous.kind() != Kind.DAMAGED) {
            fault = new StoreFault(SqliteErrors.faultKindOf(cause), String.valueOf(cause.getMessage()));
        }
        return previous == null
                || previous.kind() != Objects.requireNonNull(fault).kind();
    }

    /** Returns whether there is a fault that only a trial write can clear. */
    synchronized boolean needsTrial() {
        return needsTrial && hasTransientFault();
    }

    synchronized boolean hasTransientFault() {
        return fault != null && fault.kind() != Kind.DAMAGED;
    }
}
