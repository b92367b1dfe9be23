package dev.muster.testkit;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import dev.muster.testkit.process.RemoteCall;
import java.io.Serializable;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/** The calls of {@link Cluster#checkWorkload}, which are sent to a node's JVM and run there. */
record Workload<E extends Entity<E>>(
        Class<E> type, RemoteCall<String, Request<E, ?>> request, RemoteCall<EntityRef<E>, Number> query)
        implements Serializable {
    /** Short, so that a client of a partitioned node soon retries through another one. */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);

    enum Answer {
        ACCEPTED,
        REJECTED,
        FAILED
    }

    /** Returns how the runtime names an entity, and throws if its type cannot take idempotency keys. */
    String describe(Node node, String id) {
        EntityRef<E> entity = node.entity(type, id);
        OnceRef<E> unused = entity.once("unused");
        return entity.toString();
    }

    Answer write(Node node, String id, String key) throws Exception {
        try {
            node.entity(type, id)
                    .once(key)
                    .ask(callTestCode("request", request, id, id), ATTEMPT_TIMEOUT)
                    .toCompletableFuture()
                    .get();
            return Answer.ACCEPTED;
        } catch (ExecutionException failure) {
            if (!(failure.getCause() instanceof EntityException cause)) {
                throw failure;
            }
            return switch (cause.reason()) {
                case REJECTED -> Answer.REJECTED;
                case ENTITY_FAILED, KEY_EXPIRED -> Answer.FAILED;
                case KEY_REUSED ->
                    throw new IllegalArgumentException(
                            "request must return an equal request for [" + id + "] each time, because a retry calls it"
                                    + " again, but the idempotency key [" + key + "] belongs to another one",
                            cause);
                // The owner's own node never differs from its clock, so a retry through that node succeeds.
                case KEY_FROM_THE_FUTURE ->
                    throw new IllegalStateException("the clock of this node differs from that of the owner", cause);
                default -> throw cause;
            };
        }
    }

    long read(Node node, String id) throws Exception {
        return callTestCode("query", query, node.entity(type, id), id).longValue();
    }

    /** Throws an {@link IllegalArgumentException}, which ends the workload, for a failure that no fault causes. */
    private static <T, R> R callTestCode(String name, RemoteCall<T, R> function, T argument, String id)
            throws Exception {
        R result;
        try {
            result = function.call(argument);
        } catch (Exception | AssertionError thrown) {
            Throwable cause = thrown instanceof ExecutionException || thrown instanceof CompletionException
                    ? thrown.getCause()
                    : thrown;
            if (cause instanceof EntityException
                    || cause instanceof TimeoutException
                    || cause instanceof InterruptedException) {
                throw (Exception) cause;
            }
            throw new IllegalArgumentException(name + " threw " + cause + " for [" + id + "]", thrown);
        }
        if (result == null) {
            throw new IllegalArgumentException(name + " returned null for [" + id + "]");
        }
        return result;
    }
}
