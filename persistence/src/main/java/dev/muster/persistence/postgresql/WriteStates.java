package dev.muster.persistence.postgresql;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.RevisionConflictException;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.BitSet;
import java.util.List;

/** Replaces the states of many entities in one transaction. */
enum WriteStates implements Operation<WriteStates.Write, Boolean> {
    INSTANCE;

    /**
     * A request to replace a state.
     *
     * @param writeId a random number by which a repeated attempt recognizes that an earlier one was stored
     * @param body empty to delete the state
     */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    record Write(String persistenceId, byte[] id, StateFence fence, long revision, long writeId, byte[] body) {}

    @Override
    public void execute(Session session, List<Request<Write, Boolean>> batch) throws SQLException {
        Request<Write, Boolean> first = batch.get(0);
        // A writer without an owner has not read the state, so its row may be missing.
        if (batch.size() == 1
                && !first.wasDeferred()
                && first.argument().fence().owner() != 0
                && session.isSchemaUpgraded()) {
            writeOne(session, first);
        } else {
            writeAll(session, batch);
        }
    }

    private static void writeOne(Session session, Request<Write, Boolean> request) throws SQLException {
        Write write = request.argument();
        session.write(
                "SELECT muster.write_state(?, ?, ?, ?, ?, ?, ?, ?)",
                List.of(
                        write.id(),
                        write.fence().owner(),
                        write.revision(),
                        write.writeId(),
                        System.currentTimeMillis(),
                        write.body()),
                Columns.succeedIfAccepted(request));
    }

    private void writeAll(Session session, List<Request<Write, Boolean>> batch) throws SQLException {
        BitSet rejected = new BitSet();
        session.write(
                "SELECT * FROM muster.write_states(?, ?, ?, ?, ?, ?, ?, ?)",
                List.of(
                        Columns.bytes(batch, Write::id),
                        Columns.longs(batch, write -> write.fence().owner()),
                        Columns.longs(batch, Write::revision),
                        Columns.longs(batch, Write::writeId),
                        System.currentTimeMillis(),
                        Columns.bytes(batch, Write::body)),
                row -> {
                    rejected.set(row.getInt(1) - 1);
                    decideRejected(Columns.requestOf(batch, row), row);
                });
        for (int i = rejected.nextClearBit(0); i < batch.size(); i = rejected.nextClearBit(i + 1)) {
            batch.get(i).succeed(true);
        }
    }

    @Override
    public long bytesOf(Write write) {
        return write.body().length;
    }

    @Override
    public String describeWrite(Write write) {
        return "a state of [" + write.persistenceId() + "]";
    }

    /** Leaves the write undecided if nothing explains the rejection, which means that the row was locked. */
    private void decideRejected(Request<Write, Boolean> request, ResultSet row) throws SQLException {
        Write write = request.argument();
        StateFence held = write.fence();
        long storedRevision = row.getLong("revision");
        if (row.getLong("write_id") == write.writeId()) {
            request.succeed(true);
        } else if (storedRevision < held.revision()) {
            request.fail(LostWritesException.ofRevisions(write.persistenceId(), storedRevision + 1, held.revision()));
        } else if (row.getLong("owner") != held.owner() || storedRevision != write.revision() - 1) {
            RuntimeException rejection = row.getLong("owner") == held.owner()
                    ? new RevisionConflictException(write.persistenceId(), write.revision(), storedRevision)
                    : new FencedException(write.persistenceId(), held.epoch(), row.getLong("epoch"));
            // A later revision hides who wrote this one.
            boolean isOverwritten = request.mayHaveBeenApplied() && storedRevision > write.revision();
            request.fail(isOverwritten ? new UnknownOutcomeException(describeWrite(write), rejection) : rejection);
        }
    }
}
