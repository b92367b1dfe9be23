package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import com.datastax.oss.driver.api.core.AllNodesFailedException;
import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.NodeUnavailableException;
import com.datastax.oss.driver.api.core.connection.ClosedConnectionException;
import com.datastax.oss.driver.api.core.cql.ExecutionInfo;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import com.datastax.oss.driver.api.core.servererrors.UnavailableException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CassandraFailuresTest {
    private static final Node NODE = (Node) Proxy.newProxyInstance(
            Node.class.getClassLoader(),
            new Class<?>[] {Node.class},
            (node, method, values) -> method.getName().equals("hashCode") ? 1 : "node");

    @Test
    void a_write_that_failed_for_unavailable_replicas_may_have_been_applied() {
        UnavailableException unavailable = new UnavailableException(NODE, ConsistencyLevel.QUORUM, 2, 1);

        assertThat(CassandraFailures.isDefinitelyNotWritten(unavailable)).isFalse();
        assertThat(CassandraFailures.isDefinitelyNotWritten(allNodesFailed(unavailable)))
                .isFalse();
    }

    @Test
    void a_write_that_was_never_sent_was_not_applied() {
        assertThat(CassandraFailures.isDefinitelyNotWritten(allNodesFailed(new NodeUnavailableException(NODE))))
                .isTrue();
    }

    @Test
    void a_write_may_have_been_applied_if_any_attempt_lost_its_connection() {
        assertThat(CassandraFailures.isDefinitelyNotWritten(allNodesFailed(new ClosedConnectionException("closed"))))
                .isFalse();
    }

    @Test
    void a_rejected_write_may_have_been_applied_only_if_it_had_a_speculative_execution() {
        assertThat(CassandraFailures.isDefinitelyNotWritten(rejection(0))).isTrue();
        assertThat(CassandraFailures.isDefinitelyNotWritten(rejection(1))).isFalse();
    }

    private static InvalidQueryException rejection(int speculativeExecutions) {
        InvalidQueryException rejection = new InvalidQueryException(NODE, "a guardrail");
        rejection.setExecutionInfo((ExecutionInfo) Proxy.newProxyInstance(
                ExecutionInfo.class.getClassLoader(),
                new Class<?>[] {ExecutionInfo.class},
                (info, method, values) -> method.getName().equals("getErrors") ? List.of() : speculativeExecutions));
        return rejection;
    }

    private static AllNodesFailedException allNodesFailed(Throwable error) {
        return AllNodesFailedException.fromErrors(List.of(Map.entry(NODE, error)));
    }
}
