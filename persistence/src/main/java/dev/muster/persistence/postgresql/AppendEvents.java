package dev.muster.persistence.postgresql;

import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.SerializedEvent;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.apache.pekko.persistence.PersistentRepr;

/**
 * Appends the events of many entities in one transaction. A write names the last sequence number that it follows, so
 * repeating it after an unknown outcome cannot store it twice, and the rejected repetition shows whether it was stored.
 */
enum AppendEvents implements Operation<AppendEvents.Write, Boolean> {
    INSTANCE;

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    record Entry(long sequenceNr, boolean isEvent, byte[] body) {
        static Entry of(SerializedEvent event) {
            PersistentRepr source = event.event();
            return new Entry(
                    event.sequenceNr(),
                    !BookkeepingEntries.isBookkeeping(event.payload()),
                    RowFormat.encodeEvent(new RowFormat.EventBody(
                            source.timestamp(),
                            source.writerUuid(),
                            source.manifest(),
                            event.payload(),
                            event.metadata())));
        }
    }

    record Write(String persistenceId, JournalFence fence, List<Entry> entries) {
        long lastSequenceNr() {
            return entries.get(entries.size() - 1).sequenceNr();
        }
    }

    @Override
    public void execute(Session session, List<Request<Write, Boolean>> batch) throws SQLException {
        Request<Write, Boolean> first = batch.get(0);
        boolean isAlone = batch.size() == 1 && !first.wasDeferred();
        if (isAlone && first.argument().entries().size() == 1) {
            appendSingleEntry(session, first);
        } else if (isAlone && session.isSchemaUpgraded()) {
            appendToOneEntity(session, first);
        } else {
            appendAll(session, batch);
        }
    }

    @Override
    public long bytesOf(Write write) {
        long bytes = 0;
        for (Entry entry : write.entries()) {
            bytes += entry.body().length;
        }
        return bytes;
    }

    @Override
    public String describeWrite(Write write) {
        return "events of [" + write.persistenceId() + "]";
    }

    private static void appendSingleEntry(Session session, Request<Write, Boolean> request) throws SQLException {
        JournalFence fence = request.argument().fence();
        Entry entry = request.argument().entries().get(0);
        session.write(
                "SELECT muster.append_event(?, ?, ?, ?, ?, ?, ?, ?)",
                List.of(fence.key(), fence.owner(), fence.lastNr(), entry.sequenceNr(), entry.isEvent(), entry.body()),
                Columns.succeedIfAccepted(request));
    }

    private static void appendToOneEntity(Session session, Request<Write, Boolean> request) throws SQLException {
        JournalFence fence = request.argument().fence();
        List<Entry> entries = request.argument().entries();
        session.write(
                "SELECT muster.append_event_list(?, ?, ?, ?, ?, ?, ?, ?)",
                List.of(
                        fence.key(),
                        fence.owner(),
                        fence.lastNr(),
                        sequenceNrs(entries),
                        areEvents(entries),
                        bodies(entries)),
                Columns.succeedIfAccepted(request));
    }

    private void appendAll(Session session, List<Request<Write, Boolean>> batch) throws SQLException {
        List<Entry> entries = new ArrayList<>(batch.size());
        int[] firsts = new int[batch.size()];
        int[] lasts = new int[batch.size()];
        for (int i = 0; i < batch.size(); i++) {
            firsts[i] = entries.size() + 1;
            entries.addAll(batch.get(i).argument().entries());
            lasts[i] = entries.size();
        }
        BitSet rejected = new BitSet();
        session.write(
                "SELECT * FROM muster.append_events(?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                List.of(
                        Columns.longs(batch, write -> write.fence().key()),
                        Columns.longs(batch, write -> write.fence().owner()),
                        Columns.longs(batch, write -> write.fence().lastNr()),
                        firsts,
                        lasts,
                        sequenceNrs(entries),
                        areEvents(entries),
                        bodies(entries)),
                row -> {
                    rejected.set(row.getInt(1) - 1);
                    decideRejected(Columns.requestOf(batch, row), row);
                });
        for (int i = rejected.nextClearBit(0); i < batch.size(); i = rejected.nextClearBit(i + 1)) {
            batch.get(i).succeed(true);
        }
    }

    private static long[] sequenceNrs(List<Entry> entries) {
        long[] sequenceNrs = new long[entries.size()];
        Arrays.setAll(sequenceNrs, index -> entries.get(index).sequenceNr());
        return sequenceNrs;
    }

    private static boolean[] areEvents(List<Entry> entries) {
        boolean[] areEvents = new boolean[entries.size()];
        for (int i = 0; i < areEvents.length; i++) {
            areEvents[i] = entries.get(i).isEvent();
        }
        return areEvents;
    }

    private static byte[][] bodies(List<Entry> entries) {
        byte[][] bodies = new byte[entries.size()][];
        Arrays.setAll(bodies, index -> entries.get(index).body());
        return bodies;
    }

    /** Leaves the write undecided if nothing explains the rejection, which means that the row was locked. */
    private void decideRejected(Request<Write, Boolean> request, ResultSet row) throws SQLException {
        Write write = request.argument();
        JournalFence stored = JournalFence.read(write.fence().key(), row);
        RuntimeException rejection = write.fence().findRejection(write.persistenceId(), stored);
        if (request.mayHaveBeenApplied() && row.getBoolean("is_stored")) {
            request.succeed(true);
        } else if (rejection != null) {
            boolean isEvidenceDeleted =
                    request.mayHaveBeenApplied() && row.getLong("deleted_to") >= write.lastSequenceNr();
            request.fail(isEvidenceDeleted ? new UnknownOutcomeException(describeWrite(write), rejection) : rejection);
        } else if (stored.lastNr() != write.fence().lastNr()) {
            request.fail(
                    outOfOrder(write.persistenceId(), write.entries().get(0).sequenceNr(), stored.lastNr()));
        }
    }

    static IllegalStateException outOfOrder(String persistenceId, long sequenceNr, long storedNr) {
        return new IllegalStateException("Event " + sequenceNr + " of [" + persistenceId
                + "] was rejected, because its writer has not seen event " + storedNr + ", which is already stored");
    }
}
