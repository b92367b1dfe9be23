package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.BatchStatement;
import com.datastax.oss.driver.api.core.cql.BatchType;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.Statement;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.plugin.PluginFutures;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends small unconditional writes that wait for the same replicas as one unlogged batch, which saves the node and the
 * servers most of the work for each request. A write waits only while others to its replicas are in flight. Each
 * writer has one write at a time, which bounds the queues. Thread safe.
 */
final class WriteGrouper {
    /** With these two limits, a server with default settings does not warn about a batch. */
    private static final int MAX_PARTITIONS = 10;

    private static final int MAX_BYTES = 4_096;

    /** About what a server adds to each value when it measures a batch. */
    private static final int BYTES_PER_CELL = 12;

    /** While this many requests are in flight, only a full group is sent. */
    private static final int MAX_UNFILLED_REQUESTS = 2;

    private record Write(List<BoundStatement> statements, int bytes, CompletableFuture<Boolean> result) {}

    private static final class Lane {
        private List<Write> waiting = new ArrayList<>();
        private int waitingBytes;
        private int requests;

        List<Write> takeGroup() {
            List<Write> group = waiting;
            waiting = new ArrayList<>();
            waitingBytes = 0;
            requests++;
            return group;
        }
    }

    private final Function<Statement<?>, CompletableFuture<?>> execute;

    @GuardedBy("this")
    private final Map<Object, Lane> lanes = new HashMap<>();

    WriteGrouper(Function<Statement<?>, CompletableFuture<?>> execute) {
        this.execute = execute;
    }

    /** Returns the only statement, or an unlogged batch with the consistency level of the first. */
    static Statement<?> combine(List<BoundStatement> statements) {
        BoundStatement first = statements.get(0);
        return statements.size() == 1
                ? first
                : BatchStatement.newInstance(BatchType.UNLOGGED)
                        .addAll(statements)
                        .setConsistencyLevel(first.getConsistencyLevel());
    }

    /**
     * Executes the idempotent statements of one partition together. Completes with true or fails.
     *
     * @param destination equal for the writes that may share a request
     */
    CompletableFuture<Boolean> write(Object destination, List<BoundStatement> statements) {
        Write write = new Write(statements, sizeOf(statements), new CompletableFuture<>());
        if (write.bytes() > MAX_BYTES / 2) {
            return execute.apply(combine(statements)).thenApply(written -> true);
        }
        List<Write> group = add(destination, write);
        if (!group.isEmpty()) {
            send(destination, group);
        }
        return write.result();
    }

    /** Returns the group that is due, or an empty list. */
    private synchronized List<Write> add(Object destination, Write write) {
        Lane lane = lanes.computeIfAbsent(destination, key -> new Lane());
        List<Write> full = lane.waitingBytes + write.bytes() > MAX_BYTES ? lane.takeGroup() : List.of();
        lane.waiting.add(write);
        lane.waitingBytes += write.bytes();
        boolean isDue = lane.requests < MAX_UNFILLED_REQUESTS || lane.waiting.size() == MAX_PARTITIONS;
        return full.isEmpty() && isDue ? lane.takeGroup() : full;
    }

    private synchronized List<Write> onRequestEnded(Object destination) {
        Lane lane = Objects.requireNonNull(lanes.get(destination));
        lane.requests--;
        if (lane.requests == 0 && lane.waiting.isEmpty()) {
            lanes.remove(destination);
        }
        return lane.requests < MAX_UNFILLED_REQUESTS && !lane.waiting.isEmpty() ? lane.takeGroup() : List.of();
    }

    private void send(Object destination, List<Write> group) {
        CompletableFuture<?> unused = executeGroup(group).whenComplete((written, failure) -> {
            List<Write> next = onRequestEnded(destination);
            if (!next.isEmpty()) {
                send(destination, next);
            }
            complete(group, failure);
        });
    }

    /** A refusal may be due to one write, or to a server's lower limit for batches, so each write then goes alone. */
    private void complete(List<Write> group, @Nullable Throwable failure) {
        for (Write write : group) {
            if (failure == null) {
                write.result().complete(true);
            } else if (group.size() > 1
                    && PluginFutures.unwrap(failure) instanceof InvalidQueryException refusal
                    && CassandraFailures.isDefinitelyNotWritten(refusal)) {
                CompletableFuture<?> unused = executeGroup(List.of(write))
                        .whenComplete((written, ownFailure) -> complete(List.of(write), ownFailure));
            } else {
                write.result().completeExceptionally(failure);
            }
        }
    }

    private CompletableFuture<?> executeGroup(List<Write> group) {
        List<BoundStatement> statements = new ArrayList<>();
        group.forEach(write -> statements.addAll(write.statements()));
        return execute.apply(combine(statements));
    }

    private static int sizeOf(List<BoundStatement> statements) {
        int bytes = 0;
        for (BoundStatement statement : statements) {
            for (ByteBuffer value : statement.getValues()) {
                bytes += BYTES_PER_CELL + (value == null ? 0 : value.remaining());
            }
        }
        return bytes;
    }
}
