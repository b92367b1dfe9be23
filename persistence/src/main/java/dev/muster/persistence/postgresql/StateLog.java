package dev.muster.persistence.postgresql;

import dev.muster.persistence.postgresql.connection.Session;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ChangeLog.Change;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The SQL operations on {@code state_log} and {@code logged_state_type}.
 *
 * <p>An offset names a row of its type, and is valid while that row exists with the same mark, or is the last one that
 * was pruned. Registering a type adds a row with revision 0, so that there is one to name, and pruning keeps the newest
 * row. A registration starts with {@code pruned_to} above the whole log, which rejects the offsets of earlier ones.
 */
final class StateLog {
    static final Duration RETENTION = Duration.ofHours(1);

    private static final int DELETE_BATCH_SIZE = 5000;

    private static final String REGISTER = """
            INSERT INTO muster.logged_state_type VALUES (?, muster.log_head() + 1) ON CONFLICT (type) DO NOTHING;
            SELECT muster.announce_state(?, 0, false)""";

    private static final String SELECT_NEWEST = """
            SELECT l.position, l.mark FROM muster.logged_state_type t, LATERAL (
                SELECT position, mark FROM muster.state_log WHERE type = t.type ORDER BY position DESC LIMIT 1) l
            WHERE t.type = ? AND l.position >= t.pruned_to""";

    /** The planner sees no bound, so outdated statistics cannot make it fetch and sort the whole backlog. */
    private static final String SELECT_PAGE = """
            SELECT position, mark, id, revision, is_deleted, (extract(epoch FROM stored_at) * 1000)::bigint,
                coalesce((SELECT pruned_to FROM muster.logged_state_type WHERE type = ?), -1)
            FROM muster.state_log WHERE (type, position) >= ((SELECT ?::bytea), (SELECT ?::bigint))
                AND type <= (SELECT ?::bytea)
            ORDER BY type, position LIMIT ?""";

    /** Includes the types whose registration has ended, skipping through the index. */
    private static final String SELECT_TYPES_WITH_ROWS = """
            WITH RECURSIVE found AS (
                (SELECT type FROM muster.state_log ORDER BY type LIMIT 1)
                UNION ALL
                SELECT (SELECT l.type FROM muster.state_log l WHERE l.type > f.type ORDER BY l.type LIMIT 1)
                FROM found f WHERE f.type IS NOT NULL)
            SELECT type FROM found WHERE type IS NOT NULL""";

    private static final String DELETE_UNREGISTERED = """
            WITH gone AS (
                DELETE FROM muster.state_log WHERE ctid = ANY (ARRAY(
                    SELECT ctid FROM muster.state_log WHERE type = ? AND position < coalesce(
                        (SELECT pruned_to FROM muster.logged_state_type WHERE type = ?), 9223372036854775807)
                    ORDER BY position LIMIT ? FOR UPDATE SKIP LOCKED))
                RETURNING 1)
            SELECT count(*) FROM gone""";

    private static final String DELETE_EXPIRED = """
            SELECT muster.prune_state_log(?, least(now() - ? * interval '1 second',
                (SELECT stored_at FROM muster.state_log WHERE type = ? ORDER BY position DESC LIMIT 1)), ?)""";

    /** Its text is the row's position, its mark and the store's identity, as in {@code 4711.90210@<uuid>}. */
    record Offset(long position, long mark, String identity) {
        private static final Pattern FORMAT = Pattern.compile("([0-9]{1,18})\\.([0-9]{1,18})@([0-9a-f-]{36})");

        /** Returns an offset of no store if the text is malformed. */
        static Offset parse(String text) {
            Matcher parts = FORMAT.matcher(text);
            return parts.matches()
                    ? new Offset(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)), parts.group(3))
                    : new Offset(0, 0, "");
        }

        String text() {
            return position + "." + mark + "@" + identity;
        }
    }

    record Page(List<Change> changes, Offset end, boolean isAtEnd) {}

    private StateLog() {}

    static void register(Session session, String entityType) throws SQLException {
        session.query(
                REGISTER, List.of(RowFormat.encodeId(entityType), RowFormat.encodeId(entityType + "|")), row -> {});
    }

    static void unregister(Session session, String entityType) throws SQLException {
        session.query(
                "DELETE FROM muster.logged_state_type WHERE type = ?",
                List.of(RowFormat.encodeId(entityType)),
                row -> {});
    }

    static Set<String> listRegisteredTypes(Session session) throws SQLException {
        return listTypes(session, "SELECT type FROM muster.logged_state_type");
    }

    static Set<String> listTypesWithRows(Session session) throws SQLException {
        return listTypes(session, SELECT_TYPES_WITH_ROWS);
    }

    /** Returns the end of a type's log, or empty until the first row of its registration has a position. */
    static Optional<Offset> findEnd(Session session, String entityType) throws SQLException {
        String identity = session.storeRow().identity();
        return session
                .listWithNewPlan(
                        SELECT_NEWEST,
                        List.of(RowFormat.encodeId(entityType)),
                        row -> new Offset(row.getLong(1), row.getLong(2), identity))
                .stream()
                .findFirst();
    }

    /** Returns the changes after an offset, or empty if the offset is invalid. */
    static Optional<Page> readPage(Session session, String entityType, Offset after) throws SQLException {
        record Row(Offset offset, Change change, long prunedTo) {}
        if (!session.isSchemaUpgraded()
                || !after.identity().equals(session.storeRow().identity())) {
            return Optional.empty();
        }
        byte[] type = RowFormat.encodeId(entityType);
        List<Row> rows = session.listWithNewPlan(
                SELECT_PAGE,
                List.of(type, type, after.position(), type, ChangeLog.MAX_BATCH_SIZE),
                row -> new Row(
                        new Offset(row.getLong(1), row.getLong(2), after.identity()),
                        new Change(
                                new String(row.getBytes(3), StandardCharsets.UTF_8).substring(entityType.length() + 1),
                                row.getLong(4),
                                row.getBoolean(5),
                                Instant.ofEpochMilli(row.getLong(6))),
                        row.getLong(7)));
        if (rows.isEmpty()) {
            return Optional.empty();
        }
        Row first = rows.get(0);
        boolean isContinued = first.offset().position() == after.position()
                ? first.offset().equals(after)
                : first.prunedTo() == after.position();
        if (!isContinued || first.prunedTo() < 0 || first.prunedTo() > after.position()) {
            return Optional.empty();
        }
        List<Change> changes = new ArrayList<>();
        for (Row row : rows) {
            if (row.offset().position() > after.position() && row.change().version() > 0) {
                changes.add(row.change());
            }
        }
        return Optional.of(
                new Page(changes, rows.get(rows.size() - 1).offset(), rows.size() < ChangeLog.MAX_BATCH_SIZE));
    }

    /** Deletes some rows that are too old or belong to no current registration. Returns whether more may be left. */
    static boolean deleteBatch(Session session, String entityType) throws SQLException {
        byte[] type = RowFormat.encodeId(entityType);
        int expired = session.listWithNewPlan(
                        DELETE_EXPIRED,
                        List.of(type, RETENTION.toSeconds(), type, DELETE_BATCH_SIZE),
                        row -> row.getInt(1))
                .get(0);
        int unregistered = session.listWithNewPlan(
                        DELETE_UNREGISTERED, List.of(type, type, DELETE_BATCH_SIZE), row -> row.getInt(1))
                .get(0);
        return Math.max(unregistered, expired) == DELETE_BATCH_SIZE;
    }

    private static Set<String> listTypes(Session session, String query) throws SQLException {
        return session.isSchemaUpgraded()
                ? new HashSet<>(session.listWithNewPlan(
                        query, List.of(), row -> new String(row.getBytes(1), StandardCharsets.UTF_8)))
                : Set.of();
    }
}
