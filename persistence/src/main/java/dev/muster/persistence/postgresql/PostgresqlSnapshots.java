package dev.muster.persistence.postgresql;

import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.Snapshots;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.jspecify.annotations.Nullable;

/** The snapshots in PostgreSQL. Loads share a statement, and so do saves and deletions. */
final class PostgresqlSnapshots implements Snapshots {
    /** The snapshots to load or delete, or, with a body, the one to save under the lower bounds. */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Selection(byte[] id, SnapshotSelectionCriteria criteria, byte[] body) {}

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Row(long sequenceNr, long storedMillis, byte @Nullable [] body) {}

    private static final Operation<Selection, Row> LOAD = (session, batch) -> session.query(
            "SELECT * FROM muster.load_snapshots(?, ?, ?, ?, ?, ?)",
            toArguments(batch, Columns.MAX_RESULT_BYTES),
            row -> Columns.requestOf(batch, row)
                    .succeed(new Row(row.getLong("nr"), row.getLong("stored_millis"), row.getBytes("body"))));

    private static final Operation<Selection, Boolean> CHANGE = new Operation<>() {
        @Override
        public void execute(Session session, List<Request<Selection, Boolean>> batch) throws SQLException {
            session.write(
                    "SELECT muster.change_snapshots(?, ?, ?, ?, ?, ?, ?, ?)",
                    toArguments(batch, Columns.bytes(batch, Selection::body)),
                    row -> batch.forEach(request -> request.succeed(true)));
        }

        @Override
        public Object orderKey(Selection change) {
            return ByteBuffer.wrap(change.id());
        }

        @Override
        public long bytesOf(Selection change) {
            return change.body().length;
        }
    };

    private final StoreContext context;

    PostgresqlSnapshots(StoreContext context) {
        this.context = context;
    }

    @Override
    public CompletableFuture<Optional<SelectedSnapshot>> loadNewest(
            String snapshotId, SnapshotSelectionCriteria criteria) {
        return StoreContext.failIfInvalid(() -> context.database()
                        .reads()
                        .submit(LOAD, new Selection(RowFormat.encodeId(snapshotId), criteria, RowFormat.EMPTY)))
                .thenApplyAsync(row -> deserialize(snapshotId, row), context.executor());
    }

    @Override
    public CompletableFuture<?> save(SnapshotMetadata metadata, SerializedValue payload, SerializedValue userMetadata) {
        SnapshotSelectionCriteria exactly = new SnapshotSelectionCriteria(
                metadata.sequenceNr(), metadata.timestamp(), metadata.sequenceNr(), metadata.timestamp());
        return StoreContext.failIfInvalid(() -> context.database()
                .cleanup()
                .submit(
                        CHANGE,
                        new Selection(
                                RowFormat.encodeId(metadata.persistenceId()),
                                exactly,
                                RowFormat.encodeValues(payload, userMetadata))));
    }

    @Override
    public CompletableFuture<?> delete(String snapshotId, SnapshotSelectionCriteria criteria) {
        return StoreContext.failIfInvalid(() -> context.database()
                .cleanup()
                .submit(CHANGE, new Selection(RowFormat.encodeId(snapshotId), criteria, RowFormat.EMPTY)));
    }

    private Optional<SelectedSnapshot> deserialize(String snapshotId, Row row) {
        byte[] body = row.body();
        if (body == null) {
            return Optional.empty();
        }
        List<SerializedValue> values = RowFormat.decodeValues(body);
        SnapshotMetadata metadata = new SnapshotMetadata(snapshotId, row.sequenceNr(), row.storedMillis());
        Object userMetadata = values.get(1).deserialize(context.serialization());
        return Optional.of(SelectedSnapshot.create(
                userMetadata == null ? metadata : metadata.withMetadata(userMetadata),
                values.get(0).deserializeRequired(context.serialization())));
    }

    private static <R> List<Object> toArguments(List<Request<Selection, R>> batch, Object last) {
        return List.of(
                Columns.bytes(batch, Selection::id),
                Columns.longs(batch, selection -> selection.criteria().minSequenceNr()),
                Columns.longs(batch, selection -> selection.criteria().maxSequenceNr()),
                Columns.longs(batch, selection -> selection.criteria().minTimestamp()),
                Columns.longs(batch, selection -> selection.criteria().maxTimestamp()),
                last);
    }
}
