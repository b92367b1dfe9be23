package dev.muster.persistence.postgresql;

import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/**
 * Deletes the events of many entities. The first statement marks them all as deleted, and each statement removes a
 * portion of their rows.
 */
enum DeleteEvents implements Operation<DeleteEvents.Deletion, DeleteEvents.Portion> {
    INSTANCE;

    /** Limits how long a statement keeps the entities of its batch locked. */
    static final int MAX_ROWS = 1000;

    /**
     * A request to delete the events up to a sequence number.
     *
     * @param isMarked whether the events are marked already, in which case the fence does not matter
     */
    record Deletion(String persistenceId, JournalFence fence, long toSequenceNr, boolean isMarked) {
        static Deletion ofMarkedEntries(String persistenceId, long key) {
            return new Deletion(persistenceId, new JournalFence(key, 0, 0, 0), 0, true);
        }
    }

    /**
     * What one statement has done for a deletion.
     *
     * @param coversSnapshots whether an erasure removes the snapshots too, which it does not in schema version 1
     */
    record Portion(int removedRows, boolean coversSnapshots) {
        boolean isLast() {
            return removedRows < MAX_ROWS;
        }
    }

    @Override
    public void execute(Session session, List<Request<Deletion, Portion>> batch) throws SQLException {
        boolean isUpgraded = session.isSchemaUpgraded();
        session.write(
                "SELECT * FROM muster.delete_events(?, ?, ?, ?, ?, ?, ?)",
                List.of(
                        Columns.longs(batch, deletion -> deletion.fence().key()),
                        Columns.longs(batch, deletion -> deletion.fence().owner()),
                        Columns.longs(batch, deletion -> deletion.fence().lastNr()),
                        Columns.longs(batch, Deletion::toSequenceNr),
                        MAX_ROWS),
                row -> decide(Columns.requestOf(batch, row), row, isUpgraded));
    }

    @Override
    public int maxBatchSize() {
        return 64;
    }

    @Override
    public String describeWrite(Deletion deletion) {
        return "a deletion of events of [" + deletion.persistenceId() + "]";
    }

    private static void decide(Request<Deletion, Portion> request, ResultSet row, boolean isUpgraded)
            throws SQLException {
        Deletion deletion = request.argument();
        JournalFence fence = deletion.fence();
        RuntimeException rejection = fence.findRejection(deletion.persistenceId(), JournalFence.read(fence.key(), row));

        if (rejection == null
                || deletion.isMarked()
                || (request.mayHaveBeenApplied() && row.getLong("deleted_to") >= deletion.toSequenceNr())) {
            // An earlier attempt may have run before the upgrade.
            request.succeed(new Portion(row.getInt("removed"), isUpgraded && !request.mayHaveBeenApplied()));
        } else {
            request.fail(rejection);
        }
    }
}
