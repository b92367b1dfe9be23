package dev.muster.persistence.postgresql;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.RandomIds;
import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.States;
import dev.muster.persistence.view.FollowedStateTypes;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The durable states in PostgreSQL. */
final class PostgresqlStates implements States {
    /**
     * The bodies that acquiring a batch of fences may return in total. The result must fit into the socket's buffers,
     * or a paused node would keep the rows locked and no other node could take over its entities.
     */
    private static final int MAX_INLINE_BYTES = 16 << 10;

    /** A state's row, with a null body and revision 0 if there is none. */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    record Row(long revision, long storedMillis, byte @Nullable [] body) {
        SerializedValue state() {
            return decode(body);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Claim(byte[] id, long owner) {}

    /** An acquired fence, with a null body if there is none or it was too large to come with the fence. */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Acquired(StateFence fence, boolean hasBody, byte @Nullable [] body) {}

    private static final Operation<Claim, Acquired> ACQUIRE_FENCES = new Operation<>() {
        @Override
        public void execute(Session session, List<Request<Claim, Acquired>> batch) throws SQLException {
            Map<Long, Request<Claim, Acquired>> byOwner = new HashMap<>();
            batch.forEach(request -> byOwner.put(request.argument().owner(), request));
            session.write(
                    "SELECT * FROM muster.fence_states(?, ?, ?, ?, ?, ?, ?)",
                    session.withAcknowledgedWrites(
                            Columns.bytes(batch, Claim::id),
                            Columns.longs(batch, Claim::owner),
                            MAX_INLINE_BYTES / batch.size()),
                    row -> {
                        StateFence fence =
                                new StateFence(row.getLong("epoch"), row.getLong("owner"), row.getLong("revision"));
                        Objects.requireNonNull(byOwner.get(fence.owner()))
                                .succeed(new Acquired(fence, row.getBoolean("has_body"), row.getBytes("body")));
                    });
        }

        @Override
        public Object subjectOf(Claim claim) {
            return ByteBuffer.wrap(claim.id());
        }
    };

    private static final Operation<byte[], Row> LOAD = (session, batch) -> session.query(
            "SELECT * FROM muster.load_states(?, ?)",
            List.of(Columns.bytes(batch, id -> id), Columns.MAX_RESULT_BYTES),
            row -> Columns.requestOf(batch, row)
                    .succeed(new Row(row.getLong("revision"), row.getLong("stored_millis"), row.getBytes("body"))));

    private final Database database;
    private final FollowedStateTypes followedTypes;

    PostgresqlStates(Database database, FollowedStateTypes followedTypes) {
        this.database = database;
        this.followedTypes = followedTypes;
    }

    /** If another node writes between the two steps, this returns its newer state, and the fence is already lost. */
    @Override
    public CompletableFuture<FencedState> acquireFence(String persistenceId) {
        return StoreContext.failIfInvalid(() -> database.fences()
                        .submit(ACQUIRE_FENCES, new Claim(RowFormat.encodeId(persistenceId), RandomIds.next())))
                .thenCompose(acquired -> {
                    byte[] body = acquired.body();
                    return body == null && acquired.hasBody()
                            ? load(database, persistenceId)
                                    .thenApply(row -> new FencedState(
                                            acquired.fence().withConfirmedRevision(row.revision()), row.state()))
                            : CompletableFuture.completedFuture(new FencedState(acquired.fence(), decode(body)));
                });
    }

    @Override
    public CompletableFuture<?> write(String persistenceId, StateFence held, long revision, SerializedValue state) {
        return StoreContext.failIfInvalid(() -> database.writes()
                        .submit(
                                WriteStates.INSTANCE,
                                new WriteStates.Write(
                                        persistenceId,
                                        RowFormat.encodeId(persistenceId),
                                        held,
                                        revision,
                                        RandomIds.next(),
                                        state.bytes() == null ? RowFormat.EMPTY : RowFormat.encodeValues(state))))
                .thenRun(() -> followedTypes.onStateCommitted(persistenceId));
    }

    @Override
    public CompletableFuture<Long> readRevision(String persistenceId) {
        return load(database, persistenceId).thenApply(Row::revision);
    }

    /** Reads a state without acquiring its fence. */
    static CompletableFuture<Row> load(Database database, String persistenceId) {
        return StoreContext.failIfInvalid(() -> database.reads().submit(LOAD, RowFormat.encodeId(persistenceId)));
    }

    private static SerializedValue decode(byte @Nullable [] body) {
        return body == null
                ? SerializedValue.ABSENT
                : RowFormat.decodeValues(body).get(0);
    }
}
