package dev.muster.persistence.postgresql.connection;

import dev.muster.persistence.health.StoreFault;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.util.Objects;

/** Classifies the errors of PostgreSQL and its driver by their SQLSTATE. */
public final class SqlErrors {
    /** Raised by the store's functions if a writer's count has gone back. A new connection has to confirm that. */
    static final String WRITES_MISSING = "MU001";

    /** Thrown on the client once the primary of this node's store has shown that it lacks acknowledged writes. */
    static final String WRITES_LOST = "MU004";

    /** Raised by {@code read_log} for an offset from a lost part of the log. */
    public static final String UNKNOWN_OFFSET = "MU002";

    /** Thrown on the client if the server or the schema must be changed before the store can use it. */
    private static final String UNSUITABLE = "MU003";

    /** The server, the database or the role has reached its limit. */
    static final String TOO_MANY_CONNECTIONS = "53300";

    static final String NOT_PRIMARY = "the server is a standby or read-only; connect to the primary";

    private static final String READ_ONLY = "25006";
    private static final String UNIQUE_VIOLATION = "23505";
    private static final String INSUFFICIENT_PRIVILEGE = "42501";
    private static final String DISK_FULL = "53100";
    private static final String INVALID_PASSWORD = "28P01";

    /** What a failed statement means for its requests. */
    enum Category {
        /** The connection is unusable, and the statement may or may not have been committed. */
        CONNECTION,
        /** The statement was rolled back because of another transaction or a time limit, and can be repeated. */
        CONTENTION,
        /** The data of one request may have caused the error. */
        DATA,
        /** The statement was rolled back, and will fail until an operator acts. */
        SERVER
    }

    private SqlErrors() {}

    static Category categoryOf(SQLException error) {
        String state = stateOf(error);
        if (state.isEmpty() || state.matches("08...|57P..|53300|25006|25P0[34]")) {
            return Category.CONNECTION;
        }
        if (state.matches("40...|55P03|57014")) {
            return Category.CONTENTION;
        }
        return state.matches("(2[123]|54|P0|XX)...") || state.equals(UNKNOWN_OFFSET) ? Category.DATA : Category.SERVER;
    }

    /**
     * Returns whether a failed statement certainly had no effect. A server that reports an error and then disconnects,
     * as it does when it cannot write its log, may have committed.
     */
    static boolean wasRolledBack(SQLException error) {
        for (SQLException next = error; next != null; next = next.getNextException()) {
            if (categoryOf(next) == Category.CONNECTION) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether a failure to connect may end without an operator's help. */
    public static boolean isTransient(SQLException error) {
        Category category = categoryOf(error);
        return category == Category.CONNECTION || category == Category.CONTENTION;
    }

    /** Returns whether the server has rejected the credentials. PgBouncer reports that as a protocol violation. */
    static boolean isRejectedLogin(SQLException error) {
        return stateOf(error).startsWith("28")
                || (stateOf(error).equals("08P01")
                        && String.valueOf(error.getMessage()).contains("authentication failed"));
    }

    static StoreFault toFault(PostgresqlSettings settings, SQLException error) {
        return new StoreFault(
                stateOf(error).equals(DISK_FULL) ? StoreFault.Kind.FULL : StoreFault.Kind.UNAVAILABLE,
                describe(settings, error));
    }

    /** Returns one line with the database and the cause. */
    public static String describe(PostgresqlSettings settings, SQLException error) {
        if (stateOf(error).equals(WRITES_LOST) || stateOf(error).equals(WRITES_MISSING)) {
            return describeLoss(settings);
        }
        if (stateOf(error).equals(READ_ONLY)) {
            return "Cannot use " + settings.describe() + ": " + NOT_PRIMARY;
        }
        String reason = error.getCause() instanceof SocketTimeoutException
                ? "the server did not respond in time"
                : String.valueOf(error.getMessage()).lines().findFirst().orElse("");
        String cause = error.getCause() instanceof UnknownHostException unknown
                ? " Unknown host: " + unknown.getMessage()
                : "";
        return "Cannot use " + settings.describe() + ": " + reason + cause + remedy(settings, error);
    }

    /** Returns a clause with the remedy, unless the server's message makes it obvious. */
    private static String remedy(PostgresqlSettings settings, SQLException error) {
        return switch (stateOf(error)) {
            case INVALID_PASSWORD -> settings.dataSource() == null ? loginHint(settings) : "";
            case INSUFFICIENT_PRIVILEGE ->
                "; the user needs CONNECT on the database, USAGE on the schema " + settings.schema()
                        + ", SELECT, INSERT, UPDATE and DELETE on its tables, and EXECUTE on its functions";
            case TOO_MANY_CONNECTIONS ->
                "; each node needs up to " + settings.connections()
                        + " connections, so raise max_connections or the CONNECTION LIMIT of the role or database, "
                        + (settings.connections() > PostgresqlSettings.MIN_CONNECTIONS
                                ? "or lower " + PostgresqlSettings.ROOT + ".connections on all nodes"
                                : "or close other clients");
            case DISK_FULL -> "; free space on the server";
            case UNIQUE_VIOLATION ->
                String.valueOf(error.getMessage()).matches("(?s).*\\b(entity|pending)_pkey\\b.*")
                        ? "; a sequence is behind its table, as after logical replication; run: muster ctl schema --apply"
                        : "";
            default -> "";
        };
    }

    static String describeUndurable(String setting) {
        return setting
                + " is off, so a crash of the server could lose acknowledged writes; turn it on, or accept that with "
                + PostgresqlSettings.ROOT + ".require-durable-commits = off";
    }

    /** Names a likely cause of a rejected login that the server's message does not reveal. */
    private static String loginHint(PostgresqlSettings settings) {
        if (settings.user().isEmpty() && !settings.url().matches(".*[?&]user=.*")) {
            return "; " + PostgresqlSettings.ROOT + ".user is not set";
        }
        if (settings.url().matches(".*[?&]password=.*")) {
            return "; the password in the URL takes precedence over the setting, and must be percent-encoded";
        }
        return settings.password().matches("(?s)\\s.*|.*\\s|\".*\"|'.*'")
                ? "; whitespace and quotes around " + PostgresqlSettings.ROOT + ".password count as part of it"
                : "";
    }

    static SQLException unsuitable(String reason) {
        return new SQLException(reason, UNSUITABLE);
    }

    /** Returns an error that makes the worker give up its connection. The check of the next one confirms or refutes the loss. */
    static SQLException unconfirmedLoss(SQLException missing) {
        return new SQLException("the server appears to lack acknowledged writes", "08000", missing);
    }

    static String describeLoss(PostgresqlSettings settings) {
        return settings.describe()
                + " has lost writes that it had acknowledged, probably because an outdated replica was promoted or a backup was restored. Bring back the server that has them, or stop all nodes and accept the loss with: "
                + "muster ctl restored --they-are-stopped --database JDBC-URL --schema " + settings.schema();
    }

    static String stateOf(SQLException error) {
        return Objects.requireNonNullElse(error.getSQLState(), "");
    }
}
