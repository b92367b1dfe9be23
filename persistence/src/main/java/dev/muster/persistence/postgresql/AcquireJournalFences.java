package dev.muster.persistence.postgresql;

import dev.muster.persistence.Slices;
import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.RandomIds;
import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Acquires the fences of journals, and creates the rows of new entities. */
enum AcquireJournalFences implements Operation<AcquireJournalFences.Claim, AcquireJournalFences.Acquired> {
    INSTANCE;

    /** A request for the fence. A repeated attempt stores the same owner, so it does not lock out the first. */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    record Claim(byte[] id, byte[] otherSnapshotId, byte[] type, int slice, long owner) {
        static Claim of(String persistenceId, String otherSnapshotId) {
            return new Claim(
                    RowFormat.encodeId(persistenceId),
                    otherSnapshotId.getBytes(StandardCharsets.UTF_8),
                    RowFormat.encodeLoggedType(persistenceId),
                    Slices.of(persistenceId),
                    RandomIds.next());
        }
    }

    record Acquired(JournalFence fence, boolean hasSnapshots) {}

    @Override
    public void execute(Session session, List<Request<Claim, Acquired>> batch) throws SQLException {
        Map<Long, Request<Claim, Acquired>> byOwner = new HashMap<>();
        batch.forEach(request -> byOwner.put(request.argument().owner(), request));
        session.write(
                "SELECT * FROM muster.fence_entities(?, ?, ?, ?, ?, ?, ?, ?::smallint[], ?)",
                session.withAcknowledgedWrites(
                        Columns.bytes(batch, Claim::id),
                        Columns.bytes(batch, Claim::otherSnapshotId),
                        Columns.bytes(batch, Claim::type),
                        Columns.ints(batch, Claim::slice),
                        Columns.longs(batch, Claim::owner)),
                row -> {
                    JournalFence acquired = JournalFence.read(row.getLong("key"), row);
                    Objects.requireNonNull(byOwner.get(acquired.owner()))
                            .succeed(new Acquired(acquired, row.getBoolean("has_snapshots")));
                });
    }

    @Override
    public Object subjectOf(Claim claim) {
        return ByteBuffer.wrap(claim.id());
    }

    /** Returns an entity's row as it is, after creating it without an owner if it is missing. */
    static JournalFence openWithoutFence(Session session, String persistenceId) throws SQLException {
        Claim claim = Claim.of(persistenceId, persistenceId);
        // Reading first avoids waiting for a locked row, which would delay all recoveries.
        JournalFence existing = JournalFence.find(session, claim.id());
        if (existing != null) {
            return existing;
        }
        return session.list(
                        """
        INSERT INTO muster.entity AS e (id, type, slice, epoch, owner) VALUES (?, nullif(?, ''::bytea), ?, 0, 0)
        ON CONFLICT (id) DO UPDATE SET epoch = e.epoch RETURNING key, epoch, owner, last_nr""",
                        List.of(claim.id(), claim.type(), claim.slice()),
                        row -> JournalFence.read(row.getLong("key"), row))
                .get(0);
    }
}
