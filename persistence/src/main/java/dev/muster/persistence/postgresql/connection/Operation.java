package dev.muster.persistence.postgresql.connection;

import dev.muster.persistence.UnknownOutcomeException;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A statement that serves many requests in one round trip. It must be safe to repeat, because it is sent again whenever
 * its outcome is unknown.
 *
 * @param <A> the argument of one request
 * @param <R> the result of one request
 */
public interface Operation<A, R> {
    /**
     * Runs the statement and decides the outcome of each request. A request that it leaves undecided, for example
     * because its row was locked, is sent again after a short delay.
     */
    void execute(Session session, List<Request<A, R>> batch) throws SQLException;

    default int maxBatchSize() {
        return 512;
    }

    /**
     * Returns a key, or null for none. A request does not overtake an earlier one of this operation with an equal key,
     * even if that one has to be sent again. This holds only in a queue with one worker.
     */
    default @Nullable Object orderKey(A argument) {
        return null;
    }

    /** Returns about how many bytes a request sends, which limits the size of a batch. */
    default long bytesOf(A argument) {
        return 0;
    }

    /**
     * Identifies the entity whose data or fence a request changes, or returns null. Only such requests show whether the
     * node can write.
     */
    default @Nullable Object subjectOf(A argument) {
        return describeWrite(argument);
    }

    /**
     * Names the data for an {@link UnknownOutcomeException}, or returns null if the caller need not know whether a
     * failed request was applied.
     */
    default @Nullable String describeWrite(A argument) {
        return null;
    }
}
