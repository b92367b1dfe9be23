package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.CqlIdentifier;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.cql.Statement;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.api.core.metadata.NodeState;
import dev.muster.membership.threads.NodeThreads;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A connected driver session on a keyspace whose tables exist, together with its prepared statements and its
 * frozen-server detector. Thread safe.
 */
final class OpenSession {
    private final CqlSession session;
    private final String keyspace;
    private final StoreIdentity storeIdentity;
    private final FrozenServerDetector detector;
    private final Map<String, CompletableFuture<PreparedStatement>> prepared = new ConcurrentHashMap<>();

    OpenSession(CqlSession session, String keyspace, StoreIdentity storeIdentity, NodeThreads threads) {
        this.session = session;
        this.keyspace = keyspace;
        this.storeIdentity = storeIdentity;
        this.detector = new FrozenServerDetector(session, threads);
    }

    CqlSession session() {
        return session;
    }

    StoreIdentity storeIdentity() {
        return storeIdentity;
    }

    CompletableFuture<AsyncResultSet> execute(Statement<?> statement, String profile) {
        return detector.watch(session.executeAsync(statement.setExecutionProfileName(profile)));
    }

    CompletableFuture<PreparedStatement> prepare(String cql) {
        CompletableFuture<PreparedStatement> cached = prepared.get(cql);
        if (cached != null && !cached.isCompletedExceptionally()) {
            return cached;
        }
        CompletableFuture<PreparedStatement> preparing =
                detector.watch(session.prepareAsync(SimpleStatement.newInstance(cql.replace("${keyspace}", keyspace))
                        .setExecutionProfileName(DriverSettings.PROFILE)));
        prepared.put(cql, preparing);
        return preparing;
    }

    /** Returns the servers that store a statement's partition, or an empty set if the driver does not track them. */
    Set<Node> replicasOf(BoundStatement statement) {
        CqlIdentifier space = statement.getRoutingKeyspace();
        ByteBuffer key = statement.getRoutingKey();
        return session.getMetadata()
                .getTokenMap()
                .map(ring -> space == null || key == null ? Set.<Node>of() : ring.getReplicas(space, key))
                .orElse(Set.of());
    }

    boolean isAnyServerUp() {
        return session.getMetadata().getNodes().values().stream().anyMatch(node -> node.getState() == NodeState.UP);
    }

    /**
     * Closes the connections without waiting for requests in flight, which a frozen server would never answer. Always
     * completes with true, even if closing fails.
     */
    CompletableFuture<Boolean> forceCloseIgnoringFailure() {
        return session.forceCloseAsync().toCompletableFuture().handle((closed, failure) -> true);
    }
}
