package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.AllNodesFailedException;
import com.datastax.oss.driver.api.core.DriverException;
import com.datastax.oss.driver.api.core.DriverTimeoutException;
import com.datastax.oss.driver.api.core.NodeUnavailableException;
import com.datastax.oss.driver.api.core.RequestThrottlingException;
import com.datastax.oss.driver.api.core.connection.BusyConnectionException;
import com.datastax.oss.driver.api.core.connection.ClosedConnectionException;
import com.datastax.oss.driver.api.core.connection.FrameTooLongException;
import com.datastax.oss.driver.api.core.cql.ExecutionInfo;
import com.datastax.oss.driver.api.core.servererrors.BootstrappingException;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import com.datastax.oss.driver.api.core.servererrors.QueryValidationException;
import com.datastax.oss.driver.api.core.servererrors.ReadFailureException;
import com.datastax.oss.driver.api.core.servererrors.ReadTimeoutException;
import com.datastax.oss.driver.api.core.servererrors.UnauthorizedException;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.RevisionConflictException;
import dev.muster.persistence.plugin.PluginFutures;
import java.util.List;

/** Classifies driver errors by whether the failed write may have been applied, and describes them for operators. */
final class CassandraFailures {
    private CassandraFailures() {}

    /** Returns whether nothing was or will be written: every attempt either was never sent or was rejected up front. */
    static boolean isDefinitelyNotWritten(Throwable failure) {
        if (failure instanceof AllNodesFailedException all) {
            return all.getAllErrors().values().stream()
                    .flatMap(errors -> errors.stream())
                    .noneMatch(CassandraFailures::mayHaveBeenWritten);
        }
        ExecutionInfo attempts = failure instanceof DriverException driver ? driver.getExecutionInfo() : null;
        if (attempts != null && attempts.getSpeculativeExecutionCount() > 0) {
            return false; // The rejection of one execution ends the request while the other is still in flight.
        }
        return !mayHaveBeenWritten(failure)
                && (attempts == null
                        || attempts.getErrors().stream().noneMatch(error -> mayHaveBeenWritten(error.getValue())));
    }

    /**
     * Returns whether an attempt that ended with this error may have been applied. That includes an
     * {@code UnavailableException}, because replicas can also go missing after a conditional write was agreed on.
     */
    static boolean mayHaveBeenWritten(Throwable error) {
        return !(error instanceof NodeUnavailableException
                || error instanceof BusyConnectionException
                || error instanceof BootstrappingException
                || error instanceof QueryValidationException
                || error instanceof RequestThrottlingException
                || error instanceof IllegalStateException);
    }

    /** Returns whether a request has failed only because no server was connected, or its connections were closed. */
    static boolean isDisconnected(Throwable failure) {
        if (failure instanceof AllNodesFailedException all) {
            return all.getAllErrors().values().stream()
                    .flatMap(List::stream)
                    .allMatch(CassandraFailures::isDisconnected);
        }
        return failure instanceof NodeUnavailableException || failure instanceof ClosedConnectionException;
    }

    /** Returns whether a smaller page might succeed where this read has failed. */
    static boolean mayBeTooLarge(Throwable failure) {
        if (failure instanceof AllNodesFailedException all) {
            return all.getAllErrors().values().stream()
                    .flatMap(List::stream)
                    .anyMatch(CassandraFailures::mayBeTooLarge);
        }
        return failure instanceof DriverTimeoutException
                || failure instanceof ReadTimeoutException
                || failure instanceof ReadFailureException
                || failure instanceof FrameTooLongException
                || failure instanceof InvalidQueryException; // A guardrail on the page size.
    }

    /** Describes a failed quorum probe for an operator. */
    static String noQuorumMessage(String keyspace, Throwable failure) {
        Throwable cause = failure instanceof AllNodesFailedException all
                ? all.getAllErrors().values().stream()
                        .flatMap(errors -> errors.stream())
                        .findFirst()
                        .orElse(failure)
                : failure;
        if (cause instanceof UnauthorizedException) {
            return "Cassandra refuses this node's role (" + cause.getMessage()
                    + "). Grant it SELECT and MODIFY on the keyspace [" + keyspace + "].";
        }
        return "No quorum of the Cassandra keyspace [" + keyspace + "] responds (" + cause.getMessage()
                + "). Check the servers and the replication factor with: nodetool status " + keyspace;
    }

    /**
     * Chooses the error to report when a write had an unknown outcome and its retry failed too. A rejected retry proves
     * that the write was not applied; after any other error the outcome is still unknown.
     */
    static Throwable chooseFailureAfterRetry(Throwable unknownOutcome, Throwable retryFailure) {
        Throwable retryCause = PluginFutures.unwrap(retryFailure);
        boolean isRejection = retryCause instanceof FencedException || retryCause instanceof RevisionConflictException;
        return isRejection ? retryCause : PluginFutures.unwrap(unknownOutcome);
    }
}
