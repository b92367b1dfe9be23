package dev.muster.persistence.sqlite;

import dev.muster.persistence.StoreFault;
import dev.muster.persistence.StoreFault.Kind;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Whether a file takes writes, by what came of the last one. Thread safe. */
final class SqliteFaultTracker {
    private @Nullable StoreFault fault;

    synchronized Optional<StoreFault> fault() {
        return Optional.ofNullable(fault);
    }

    /** A transaction was committed, which mends nothing that is damaged elsewhere in the file. Whether that is news. */
    synchronized boolean recordSuccess() {
        boolean isCleared = hasTransientFault();
        if (isCleared) {
            fault = null;
        }
        return isCleared;
    }

    /** Something failed for a reason that lies in the file or its disk. Whether that is news. */
    synchronized boolean recordFailure(SQLException cause) {
        StoreFault previous = fault;
        if (previous == null || previous.kind() != Kind.DAMAGED) {
            fault = new StoreFault(SqliteErrors.faultKindOf(cause), String.valueOf(cause.getMessage()));
        }
        return previous == null
                || previous.kind() != Objects.requireNonNull(fault).kind();
    }

    /** Whether there is a fault that may end by itself. */
    synchronized boolean hasTransientFault() {
        return fault != null && fault.kind() != Kind.DAMAGED;
    }
}
