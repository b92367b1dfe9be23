package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.risk.Risk;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds out whether a failover could lose acknowledged writes: no commit waits for a standby, although there is a sign
 * of one. A role without grants can run the check.
 *
 * <p>Several hosts in the URL prove that a failover is intended. A physical WAL sender is weaker evidence, because a
 * backup has one too, and it can appear at any time. It therefore keeps nodes out only until one has passed the check.
 */
final class ReplicationCheck {
    /**
     * The id of the row in the table {@code writer} that shows that a node has passed the check. A standby has the same
     * table id, but a restored dump gets a new one, so its server is checked again.
     */
    static final String PASSED_ID = "(-'muster.store'::regclass::oid::bigint)";

    private static final String NAME = "asynchronous-replication";

    private static final String IS_ASYNCHRONOUS = "SELECT current_setting('synchronous_standby_names') ~ '^\\s*$'";

    private static final String CAN_SEE_SENDERS = """
            SELECT has_table_privilege('pg_catalog.pg_stat_activity', 'SELECT')
                AND has_table_privilege('pg_catalog.pg_stat_replication', 'SELECT')""";

    /** Most columns are hidden from ordinary roles, but only a logical sender is connected to a database. */
    private static final String HAS_PHYSICAL_SENDER =
            "SELECT EXISTS (SELECT FROM pg_stat_replication JOIN pg_stat_activity a USING (pid) WHERE a.datid IS NULL)";

    private static final String HAS_PASSED = "SELECT EXISTS (SELECT FROM muster.writer WHERE id = " + PASSED_ID + ")";

    private static final String RECORD_PASS =
            "INSERT INTO muster.writer (id, writes) VALUES (" + PASSED_ID + ", 0) ON CONFLICT DO NOTHING";

    private final ViewConnections.Statements statements;
    private final PostgresqlSettings settings;
    private final boolean hasSeveralHosts;

    /** The statements run on the connection, whose URL is the only view of the hosts behind a data source. */
    ReplicationCheck(ViewConnections.Statements statements, Connection connection, PostgresqlSettings settings)
            throws SQLException {
        this.statements = statements;
        this.settings = settings;
        this.hasSeveralHosts = Connector.hasSeveralHosts(
                settings.dataSource() == null
                        ? settings.url()
                        : String.valueOf(connection.getMetaData().getURL()));
    }

    /** Returns the risk that keeps a node from starting, and records it in the store if there is none. */
    Optional<Risk> findRiskAtStart() throws SQLException {
        if (!hasSeveralHosts && isTrue(HAS_PASSED)) {
            return Optional.empty();
        }
        Optional<Risk> risk = findRisk();
        if (risk.isEmpty()) {
            statements.run(RECORD_PASS, List.of(), row -> {});
        }
        return risk;
    }

    Optional<Risk> findRisk() throws SQLException {
        if (!isTrue(IS_ASYNCHRONOUS)) {
            return Optional.empty();
        } else if (hasSeveralHosts) {
            return riskOf("the URL has several hosts", "set it on every server");
        } else if (!isTrue(CAN_SEE_SENDERS)) {
            return riskOf(
                    "this role cannot check whether it has a standby",
                    "set it, or grant the role SELECT on pg_stat_activity and pg_stat_replication");
        }
        return isTrue(HAS_PHYSICAL_SENDER)
                ? riskOf("it sends its WAL to a standby or a backup", "set it if a standby may ever be promoted")
                : Optional.empty();
    }

    private Optional<Risk> riskOf(String evidence, String remedy) {
        return Optional.of(new Risk(
                NAME,
                settings.describe() + " has an empty synchronous_standby_names, and " + evidence
                        + ". A failover would lose acknowledged writes; " + remedy));
    }

    private boolean isTrue(String query) throws SQLException {
        List<Boolean> values = new ArrayList<>();
        statements.run(query, List.of(), row -> values.add(row.getBoolean(1)));
        return values.contains(true);
    }
}
