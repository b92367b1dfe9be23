package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.connection.ClosedConnectionException;
import com.datastax.oss.driver.api.core.connection.HeartbeatException;
import com.datastax.oss.driver.api.core.context.DriverContext;
import com.datastax.oss.driver.api.core.retry.RetryDecision;
import com.datastax.oss.driver.api.core.retry.RetryPolicy;
import com.datastax.oss.driver.api.core.servererrors.CoordinatorException;
import com.datastax.oss.driver.api.core.servererrors.WriteType;
import com.datastax.oss.driver.api.core.session.Request;

/**
 * A driver retry policy that retries a failed request on the next server. Muster installs it by default. All attempts
 * share the request's single timeout, so retries never extend the time that the journal's circuit breaker has to allow
 * for.
 *
 * <p>A request whose connection was lost is retried until no servers are left. An error that a server returned is
 * retried only twice, because it usually concerns the replicas, which are the same for every coordinator.
 */
@SuppressWarnings("deprecation") // The driver deprecates these methods, but they are the only abstract ones.
public final class FailoverRetryPolicy implements RetryPolicy {
    private static final int MAX_RETRIES = 2;

    /** Creates the policy. The driver calls this constructor by reflection; both arguments are ignored. */
    public FailoverRetryPolicy(DriverContext context, String profileName) {}

    @Override
    public RetryDecision onReadTimeout(
            Request request, ConsistencyLevel level, int required, int received, boolean hasData, int retries) {
        return decideAfterServerError(retries);
    }

    @Override
    public RetryDecision onWriteTimeout(
            Request request, ConsistencyLevel level, WriteType type, int required, int received, int retries) {
        return decideAfterServerError(retries);
    }

    @Override
    public RetryDecision onUnavailable(Request request, ConsistencyLevel level, int required, int alive, int retries) {
        return decideAfterServerError(retries);
    }

    @Override
    public RetryDecision onErrorResponse(Request request, CoordinatorException error, int retries) {
        return decideAfterServerError(retries);
    }

    @Override
    public RetryDecision onRequestAborted(Request request, Throwable error, int retries) {
        return error instanceof ClosedConnectionException || error instanceof HeartbeatException
                ? RetryDecision.RETRY_NEXT
                : RetryDecision.RETHROW;
    }

    private static RetryDecision decideAfterServerError(int retries) {
        return retries < MAX_RETRIES ? RetryDecision.RETRY_NEXT : RetryDecision.RETHROW;
    }

    @Override
    public void close() {}
}
