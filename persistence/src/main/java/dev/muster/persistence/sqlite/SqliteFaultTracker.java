package dev.muster.persistence.sqlite;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreFault.Kind;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Tracks the current fault of a journal file, based on the outcome of the latest operation. Thread safe. */
final class SqliteFaultTracker {
    @GuardedBy("this")
    private @Nullable StoreFault fault;

    synchronized Optional<StoreFault> fault() {
        return Optional.ofNullable(fault);
    }

    /**
     * Records a successful commit, and returns whether that cleared a fault. It never clears {@code DAMAGED}, because
     * the damage may be elsewhere in the file.
     */
    synchronized boolean recordSuccessAndCheckIfFaultCleared() {
        boolean isCleared = hasTransientFault();
        if (isCleared) {
            fault = null;
        }
        return isCleared;
    }

    /** Records a failure of the file or its disk, and returns whether the kind of fault has changed. */
    synchronized boolean recordFailureAndCheckIfKindChanged(SQLException cause) {
        StoreFault previous = fault;
        if (previous == null || previous.kind() != Kind.DAMAGED) {
            fault = new StoreFault(SqliteErrors.faultKindOf(cause), String.valueOf(cause.getMessage()));
        }
        return previous == null
                || previous.kind() != Objects.requireNonNull(fault).kind();
    }

    synchronized boolean hasTransientFault() {
        return fault != null && fault.kind() != Kind.DAMAGED;
    }
}
