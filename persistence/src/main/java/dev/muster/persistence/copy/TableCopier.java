package dev.muster.persistence.copy;

import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.sqlite.ErasureTable;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.CopyManager;
import org.postgresql.copy.CopyOut;

/**
 * Streams the rows of a SQLite store into empty PostgreSQL tables, and verifies each table by reading it back. Whatever
 * grows with the store is kept in SQLite's temporary tables, so memory depends only on the largest row.
 */
final class TableCopier {
    /** The signature of the binary format, no flags and no header extension. */
    private static final byte[] HEADER = "PGCOPY\n\377\r\n\0\0\0\0\0\0\0\0\0".getBytes(StandardCharsets.ISO_8859_1);

    private static final byte[] TRAILER = {-1, -1};
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int KEYS_PER_FETCH = 1000;
    private static final int MAX_QUOTED_ID_LENGTH = 100;

    private final Connection source;
    private final Connection target;
    private final String schema;
    private final CopyManager copyApi;

    /** The target must be in a transaction. */
    TableCopier(Connection source, Connection target, String schema) throws SQLException {
        this.source = source;
        this.target = target;
        this.schema = schema;
        this.copyApi = target.unwrap(PGConnection.class).getCopyAPI();
    }

    /**
     * Copies and verifies all tables, and returns their counts as a phrase.
     *
     * @throws IllegalStateException if a row exceeds a limit, or a table differs from what was written
     */
    String copyAll() throws SQLException {
        try (Statement statement = source.createStatement()) {
            statement.execute("BEGIN");
            statement.execute(
                    "CREATE TEMP TABLE deletion (entity INTEGER PRIMARY KEY, deleted_to, last_deleted_event)");
            statement.execute("CREATE TEMP TABLE target_key (entity INTEGER PRIMARY KEY, key)");
            statement.execute(ErasureTable.CREATE_TABLE);
            statement.execute(TableMapping.FIND_DELETIONS);
            long entities = copy(TableMapping.ENTITY);
            fetchEntityKeys();
            long entries = copy(TableMapping.EVENT);
            long positions = copy(TableMapping.LOG);
            recordAnnouncedErasures();
            long snapshots = copy(TableMapping.SNAPSHOT);
            long states = copy(TableMapping.STATE);
            statement.execute("ROLLBACK");
            return entries + " journal entries of " + entities + " entities, " + positions + " event log positions, "
                    + snapshots + " snapshots, " + states + " states";
        }
    }

    /** PostgreSQL assigns new keys, because keeping the old ones would take the right to change a sequence. */
    private void fetchEntityKeys() throws SQLException {
        try (Statement query = target.createStatement();
                PreparedStatement insert = source.prepareStatement(
                        "INSERT INTO temp.target_key SELECT entity, ? FROM entity WHERE persistence_id = ?")) {
            query.setFetchSize(KEYS_PER_FETCH);
            try (ResultSet rows =
                    query.executeQuery(PostgresqlSchema.qualify("SELECT key, id FROM muster.entity", schema))) {
                while (rows.next()) {
                    String persistenceId = new String(rows.getBytes(2), StandardCharsets.UTF_8);
                    insert.setLong(1, rows.getLong(1));
                    insert.setString(2, persistenceId);
                    if (insert.executeUpdate() != 1) {
                        throw cannotCopy(persistenceId, "its id is not valid UTF-8");
                    }
                }
            }
        }
    }

    /** Without these rows, a consumer would get each erasure a second time, in place of its gap. */
    private void recordAnnouncedErasures() throws SQLException {
        if (PostgresqlSchema.isUpgraded(target, schema)) {
            try (Statement statement = target.createStatement()) {
                statement.execute(PostgresqlSchema.qualify(
                        "INSERT INTO muster.announced_erasure"
                                + " SELECT keys[1], max(-nrs[1]) FROM muster.log WHERE nrs[1] < 0 GROUP BY 1",
                        schema));
            }
        }
    }

    private long copy(TableMapping mapping) throws SQLException {
        String command =
                PostgresqlSchema.qualify("COPY muster." + mapping.table() + " (" + mapping.columns() + ")", schema);
        RowChecksum written = write(mapping, copyApi.copyIn(command + " FROM STDIN (FORMAT binary)"));
        RowChecksum stored = readBack(copyApi.copyOut(command + " TO STDOUT (FORMAT binary)"));
        if (!stored.matches(written)) {
            throw new IllegalStateException("Verification failed: the " + stored.count() + " rows of the table "
                    + schema + "." + mapping.table() + " differ from the " + written.count()
                    + " that were written. Nothing was copied; check the table for triggers.");
        }
        return written.count();
    }

    private RowChecksum write(TableMapping mapping, CopyIn copy) throws SQLException {
        RowChecksum checksum = new RowChecksum();
        ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        buffer.writeBytes(HEADER);
        try (Statement query = source.createStatement();
                ResultSet rows = query.executeQuery(mapping.sourceQuery())) {
            while (rows.next()) {
                BinaryRow row = convert(mapping, rows);
                if (row != null) {
                    byte[] bytes = row.toBytes();
                    checksum.add(bytes);
                    buffer.writeBytes(bytes);
                }
                if (buffer.size() >= BUFFER_BYTES) {
                    copy.writeToCopy(buffer.toByteArray(), 0, buffer.size());
                    buffer.reset();
                }
            }
        }
        buffer.writeBytes(TRAILER);
        copy.writeToCopy(buffer.toByteArray(), 0, buffer.size());
        copy.endCopy();
        return checksum;
    }

    /** The server sends one message for each row and one for the trailer. The first starts with the header. */
    private static RowChecksum readBack(CopyOut copy) throws SQLException {
        RowChecksum checksum = new RowChecksum();
        int start = HEADER.length;
        for (byte[] message = copy.readFromCopy(); message != null; message = copy.readFromCopy()) {
            if (message.length - start > TRAILER.length) {
                checksum.add(Arrays.copyOfRange(message, start, message.length));
            }
            start = 0;
        }
        return checksum;
    }

    private static @Nullable BinaryRow convert(TableMapping mapping, ResultSet row) throws SQLException {
        try {
            return mapping.convert(row);
        } catch (IllegalArgumentException tooLarge) {
            throw cannotCopy(row.getString(1), String.valueOf(tooLarge.getMessage()));
        }
    }

    private static IllegalStateException cannotCopy(String persistenceId, String reason) {
        String quoted = persistenceId.length() > MAX_QUOTED_ID_LENGTH
                ? persistenceId.substring(0, MAX_QUOTED_ID_LENGTH) + "..."
                : persistenceId;
        return new IllegalStateException("Cannot copy [" + quoted + "]: " + reason + ". Nothing was copied.");
    }
}
