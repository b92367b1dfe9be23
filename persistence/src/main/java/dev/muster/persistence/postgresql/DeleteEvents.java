package dev.muster.persistence.postgresql;

import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/**
 * Deletes the events of many entities. The first statement marks them all as deleted, and each statement removes a
 * portion of their rows. The result is the number of rows that it removed.
 */
enum DeleteEvents implements Operation<DeleteEvents.Deletion, Integer> {
    INSTANCE;

    /** Limits how long a statement keeps the entities of its batch locked. */
    static final int MAX_ROWS = 1000;

    /**
     * A request to delete the events up to a sequence number.
     *
     * @param isMarked whether an earlier portion has succeeded, after which the fence no longer matters
     */
    record Deletion(String persistenceId, JournalFence fence, long toSequenceNr, boolean isMarked) {}

    @Override
    public void execute(Session session, List<Request<Deletion, Integer>> batch) throws SQLException {
        session.write(
                "SELECT * FROM muster.delete_events(?, ?, ?, ?, ?, ?, ?)",
                List.of(
                        Columns.longs(batch, deletion -> deletion.fence().key()),
                        Columns.longs(batch, deletion -> deletion.fence().owner()),
                        Columns.longs(batch, deletion -> deletion.fence().lastNr()),
                        Columns.longs(batch, deletion -> deletion.isMarked() ? 0 : deletion.toSequenceNr()),
                        MAX_ROWS),
                row -> decide(Columns.requestOf(batch, row), row));
    }

    @Override
    public int maxBatchSize() {
        return 64;
    }

    @Override
    public String describeWrite(Deletion deletion) {
        return "a deletion of events of [" + deletion.persistenceId() + "]";
    }

    private static void decide(Request<Deletion, Integer> request, ResultSet row) throws SQLException {
        Deletion deletion = request.argument();
        JournalFence fence = deletion.fence();
        RuntimeException rejection = fence.findRejection(deletion.persistenceId(), JournalFence.read(fence.key(), row));

        if (rejection == null
                || deletion.isMarked()
                || (request.mayHaveBeenApplied() && row.getLong("deleted_to") >= deletion.toSequenceNr())) {
            request.succeed(row.getInt("removed"));
        } else {
            request.fail(rejection);
        }
    }
}
