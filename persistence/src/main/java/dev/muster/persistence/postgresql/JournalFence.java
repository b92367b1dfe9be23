package dev.muster.persistence.postgresql;

import dev.muster.persistence.FencedException;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.postgresql.connection.Session;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a writer holds of an entity's row.
 *
 * @param key the row's primary key
 * @param owner the random number that the writer stored when it acquired the fence, or 0 if it has not
 * @param lastNr the highest sequence number that the writer has seen committed
 */
record JournalFence(long key, long epoch, long owner, long lastNr) {
    /**
     * Returns an entity's row as it is, or null if it has none. The query is that of {@code entity_with_id}, which
     * version 1 of the schema lacks.
     */
    static @Nullable JournalFence find(Session session, byte[] id) throws SQLException {
        List<JournalFence> found = session.listWithNewPlan(
                "SELECT key, epoch, owner, last_nr FROM muster.entity WHERE id >= ? AND id <= ? ORDER BY id DESC LIMIT 1",
                List.of(id, id),
                row -> read(row.getLong("key"), row));
        return found.isEmpty() ? null : found.get(0);
    }

    /** Reads the columns epoch, owner and last_nr of a row, which are null if the entity is missing. */
    static JournalFence read(long key, ResultSet row) throws SQLException {
        return new JournalFence(key, row.getLong("epoch"), row.getLong("owner"), row.getLong("last_nr"));
    }

    JournalFence withLastNr(long sequenceNr) {
        return new JournalFence(key, epoch, owner, Math.max(lastNr, sequenceNr));
    }

    /** Returns why the holder of this fence may not write to the stored row, or null if it may. */
    @Nullable
    RuntimeException findRejection(String persistenceId, JournalFence stored) {
        if (stored.lastNr < lastNr) {
            return LostWritesException.ofEvents(persistenceId, stored.lastNr + 1, lastNr);
        }
        return stored.owner == owner ? null : new FencedException(persistenceId, epoch, stored.epoch);
    }
}
