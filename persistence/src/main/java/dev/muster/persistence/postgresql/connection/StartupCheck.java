package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.risk.Risk;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Checks the database before a node starts, so that a wrong setting is reported at once and with its cause. */
public final class StartupCheck {
    /**
     * The store that a starting node has found.
     *
     * @param identity chosen at random when the tables were created; a restored dump has the same
     * @param marker a random token that the check has written. Only the same database has it, and no earlier copy
     * @param risks what is unsafe about the schema and the server
     */
    public record Result(String identity, String marker, List<Risk> risks) {}

    /** Each attempt waits 5 s for another node that is creating the tables. */
    private static final int MAX_ATTEMPTS = 6;

    private StartupCheck() {}

    /**
     * Connects, and creates or upgrades the schema if the settings allow it. An upgrade that only waits for a lock is left to the running node.
     *
     * @throws IllegalStateException if the store cannot be used; the message gives the cause and the remedy
     */
    public static Result run(PostgresqlSettings settings) {
        for (int attempt = 1; ; attempt++) {
            try {
                return runOnce(settings);
            } catch (SQLException unusable) {
                if (attempt == MAX_ATTEMPTS || SqlErrors.categoryOf(unusable) != SqlErrors.Category.CONTENTION) {
                    throw new IllegalStateException(SqlErrors.describe(settings, unusable), unusable);
                }
            }
        }
    }

    private static Result runOnce(PostgresqlSettings settings) throws SQLException {
        try (Connection connection = Connector.open(settings)) {
            PostgresqlSchema.StoreRow store =
                    PostgresqlSchema.open(connection, settings.schema(), settings.createsSchema());
            requireCompleteCopy(store);
            try (Statement check = connection.createStatement()) {
                check.execute(PostgresqlSchema.qualify("SELECT muster.check_writes('{}', '{}')", settings.schema()));
            }
            long marker = RandomIds.next();
            try (PreparedStatement insert = connection.prepareStatement(PostgresqlSchema.qualify(
                    "INSERT INTO muster.writer (id, writes) VALUES (?, 0)", settings.schema()))) {
                insert.setLong(1, marker);
                insert.execute();
            }
            List<Risk> risks = new ArrayList<>(upgradeAndFindRisks(connection, settings));
            new ReplicationCheck(new Transaction(connection, settings, false)::commit, connection, settings)
                    .findRiskAtStart()
                    .ifPresent(risks::add);
            return new Result(store.identity(), Long.toString(marker), risks);
        }
    }

    private static List<Risk> upgradeAndFindRisks(Connection connection, PostgresqlSettings settings)
            throws SQLException {
        Optional<SchemaUpgrader.Hindrance> hindrance = PostgresqlSchema.isUpgraded(connection, settings.schema())
                ? Optional.empty()
                : SchemaUpgrader.tryUpgrade(connection, settings);
        if (hindrance.isPresent()) {
            return hindrance.get().isTemporary()
                    ? List.of()
                    : List.of(new Risk(
                            "outdated-schema",
                            settings + " has version 1, on which samples of the data outlive an erasure. It was not"
                                    + " upgraded, because " + hindrance.get().description()));
        }
        return PostgresqlSchema.findSampledTables(connection, settings.schema())
                .map(tables -> new Risk(
                        "sampled-bodies",
                        "pg_stats keeps samples of the data in " + settings + ", which outlive an erasure. Have a"
                                + " superuser run: DELETE FROM pg_statistic WHERE starelid IN (" + tables + ")"))
                .stream()
                .toList();
    }

    /** Returns whether the database contains the marker of another node's check. */
    public static CompletableFuture<Boolean> hasMarker(Database database, String marker) {
        return database.control()
                .run(session -> !session.list(
                                "SELECT id FROM muster.writer WHERE id::text = ?",
                                List.of(marker),
                                row -> row.getLong(1))
                        .isEmpty());
    }

    static void requireCompleteCopy(PostgresqlSchema.StoreRow store) throws SQLException {
        if (store.isImporting()) {
            throw SqlErrors.unsuitable(
                    "a SQLite store is being copied into it; wait for muster ctl journal copy, or run that command again if it was interrupted");
        }
    }
}
