package dev.muster.testkit;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.testkit.process.RemoteCall;
import java.io.Serializable;
import java.time.Duration;
import java.util.concurrent.ExecutionException;

/** The calls of {@link Cluster#checkWorkload}, which are sent to a node's JVM and run there. */
record Workload<E extends Entity<E>>(
        Class<E> type, RemoteCall<String, Request<E, ?>> request, RemoteCall<EntityRef<E>, Number> query)
        implements Serializable {
    /** Short, so that a client of a partitioned node soon retries through another one. */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);

    /** Returns true if the entity has accepted the request, and false if it has rejected it. */
    boolean write(Node node, String id, String key) throws Exception {
        try {
            node.entity(type, id)
                    .once(key)
                    .ask(request.call(id), ATTEMPT_TIMEOUT)
                    .toCompletableFuture()
                    .get();
            return true;
        } catch (ExecutionException failure) {
            if (failure.getCause() instanceof RequestRejected rejected && rejected.reason() == FailureReason.REJECTED) {
                return false;
            }
            throw failure.getCause() instanceof EntityException cause ? cause : failure;
        }
    }

    long read(Node node, String id) throws Exception {
        return query.call(node.entity(type, id)).longValue();
    }
}
