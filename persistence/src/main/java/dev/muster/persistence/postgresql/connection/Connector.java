package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.address.HostName;
import dev.muster.persistence.store.PooledConnections;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.postgresql.PGConnection;

/** Opens connections, and refuses servers on which the store's guarantees would not hold. */
public final class Connector {
    private static final int MIN_SERVER_VERSION = 150_000;
    private static final int MAX_PING_SECONDS = 3;
    private static final String CANNOT_CONNECT = "08001";

    private static final Pattern SEVERAL_HOSTS = Pattern.compile("(jdbc:postgresql://)([^/?]+,[^/?]+)(/.*)");

    /** The last suitable host of each host list. It is tried first, so that a silent host delays few connections. */
    private static final Map<String, String> LAST_PRIMARIES = new ConcurrentHashMap<>();

    private static final String SELECT_SERVER_STATUS = """
        BEGIN ISOLATION LEVEL READ COMMITTED;
        SELECT current_setting('server_version_num')::int, pg_is_in_recovery(),
            current_setting('transaction_read_only')::boolean,
            current_setting('synchronous_commit') = 'off', NOT current_setting('fsync')::boolean,
            has_table_privilege('pg_catalog.pg_stat_activity', 'SELECT');
        COMMIT""";

    /** Finds a commit of this role, or a visible one of a node with another role, that has been waiting for a synchronous standby. */
    private static final String FIND_WAITING_COMMIT = """
        BEGIN ISOLATION LEVEL READ COMMITTED;
        SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query_start < now() - make_interval(secs => ?)
            AND (usename = current_user OR datname = current_database() AND starts_with(ltrim(query), ?));
        COMMIT""";

    private static final String WAITING_FOR_STANDBY =
            "commits are waiting for a synchronous standby; start it, or change synchronous_standby_names";

    private Connector() {}

    /**
     * Opens a connection to the primary, in autocommit mode and with the server's default isolation level. The caller
     * closes it, which returns it to a data source as it was.
     *
     * @throws SQLException if that fails or the server is unsuitable; the message gives the cause
     */
    public static Connection open(PostgresqlSettings settings) throws SQLException {
        return open(settings, true);
    }

    /** Opens a connection for {@link Transaction}, which does not depend on the server's {@code synchronous_commit}. */
    static Connection openForSession(PostgresqlSettings settings) throws SQLException {
        return open(settings, false);
    }

    /** Repeats the checks of {@link #openForSession}. A server that has frozen does not cost a whole timeout. */
    static void checkAgain(Connection connection, PostgresqlSettings settings) throws SQLException {
        if (!connection.isValid(
                Math.min(MAX_PING_SECONDS, (int) settings.timeout().toSeconds()))) {
            throw new SQLException("the connection is broken", CANNOT_CONNECT);
        }
        requireSuitableServer(connection, settings, false);
    }

    /**
     * Returns whether the store may switch on named statements. They are session state, which a pooler in transaction
     * mode mixes up between clients. Such a pooler has to route cancel requests itself, so at login it announces a
     * made-up process id instead of the backend's. The choice of a data source or of the URL is left as it is.
     */
    static boolean allowsNamedStatements(Connection connection, PostgresqlSettings settings) throws SQLException {
        if (settings.dataSource() != null || settings.url().matches(".*[?&]prepareThreshold=.*")) {
            return false;
        }
        try (PreparedStatement query = connection.prepareStatement("SELECT pg_backend_pid()");
                ResultSet backend = query.executeQuery()) {
            return backend.next()
                    && backend.getInt(1)
                            == connection.unwrap(PGConnection.class).getBackendPID();
        }
    }

    static boolean hasSeveralHosts(String url) {
        return SEVERAL_HOSTS.matcher(url).matches();
    }

    private static Connection open(PostgresqlSettings settings, boolean usesCommitDefault) throws SQLException {
        DataSource dataSource = settings.dataSource();
        return dataSource == null
                ? connectToPrimary(settings, usesCommitDefault)
                : prepareOrDiscard(borrow(dataSource), settings, usesCommitDefault);
    }

    /**
     * Tries the hosts of the URL in turn, unless it sets {@code targetServerType}. The driver would choose by the state
     * that a host announces, but PgBouncer keeps announcing a standby after its promotion.
     */
    private static Connection connectToPrimary(PostgresqlSettings settings, boolean usesCommitDefault)
            throws SQLException {
        Matcher url = SEVERAL_HOSTS.matcher(settings.url());
        if (!url.matches() || url.group(3).matches(".*[?&]targetServerType=.*")) {
            return prepareOrDiscard(connectToUrl(settings.url(), settings), settings, usesCommitDefault);
        }
        List<String> hosts = new ArrayList<>(List.of(url.group(2).split(",", -1)));
        String lastPrimary = LAST_PRIMARIES.get(url.group(2));
        hosts.sort(Comparator.comparing(host -> !host.equals(lastPrimary)));
        List<SQLException> failures = new ArrayList<>();
        for (String host : hosts) {
            try {
                Connection connection = prepareOrDiscard(
                        connectToUrl(url.group(1) + host + url.group(3), settings), settings, usesCommitDefault);
                LAST_PRIMARIES.put(url.group(2), host);
                return connection;
            } catch (SQLException failed) {
                failures.add(failed);
            }
        }
        throw Collections.max(failures, Comparator.comparingInt(Connector::relevanceOf));
    }

    /** Ranks the failures of several hosts, so that a standby or a stopped server does not hide the real cause. */
    private static int relevanceOf(SQLException failure) {
        if (!SqlErrors.isTransient(failure)
                || SqlErrors.stateOf(failure).equals(SqlErrors.TOO_MANY_CONNECTIONS)
                || WAITING_FOR_STANDBY.equals(failure.getMessage())) {
            return 2;
        }
        return SqlErrors.NOT_PRIMARY.equals(failure.getMessage()) ? 1 : 0;
    }

    private static Connection prepareOrDiscard(
            Connection connection, PostgresqlSettings settings, boolean usesCommitDefault) throws SQLException {
        try {
            if (settings.dataSource() != null) {
                connection = BorrowedConnection.wrap(connection);
            }
            connection.setNetworkTimeout(Runnable::run, (int) settings.timeout().toMillis());
            connection.setAutoCommit(true);
            requireSuitableServer(connection, settings, usesCommitDefault);
            return connection;
        } catch (SQLException | RuntimeException unusable) {
            discard(connection);
            throw unusable;
        }
    }

    /** Closes a connection so that a pool does not hand it out again. */
    static void discard(Connection connection) {
        try (connection) {
            PooledConnections.abort(connection);
        } catch (SQLException | RuntimeException ignored) {
            // It is broken already.
        }
    }

    @SuppressWarnings("CatchingUnchecked") // A DataSource is user code.
    static Connection borrow(DataSource dataSource) throws SQLException {
        try {
            return Objects.requireNonNull(dataSource.getConnection(), "the DataSource returned null");
        } catch (RuntimeException | Error failed) {
            throw new SQLException("getting a connection failed with " + failed, failed);
        }
    }

    /** Parameters of the URL override all of these properties. */
    private static Connection connectToUrl(String url, PostgresqlSettings settings) throws SQLException {
        Properties properties = new Properties();
        if (!settings.user().isEmpty()) {
            properties.setProperty("user", settings.user());
        }
        if (!settings.password().isEmpty()) {
            properties.setProperty("password", settings.password());
        }
        properties.setProperty("ApplicationName", "muster");
        properties.setProperty("hostRecheckSeconds", "2");
        properties.setProperty("connectTimeout", "3");
        properties.setProperty("sslResponseTimeout", "3000");
        properties.setProperty("socketTimeout", Long.toString(settings.timeout().toSeconds()));
        properties.setProperty("tcpKeepAlive", "true");
        properties.setProperty("socketFactory", AbortableSocketFactory.class.getName());
        // The connection may lead to a pooler; see allowsNamedStatements.
        properties.setProperty("prepareThreshold", "0");
        // Error messages would otherwise quote users' data.
        properties.setProperty("logServerErrorDetail", "false");
        // The driver's own message for a malformed URL would repeat it, with any password.
        Properties parsed = org.postgresql.Driver.parseURL(settings.url(), properties);
        if (parsed == null) {
            throw SqlErrors.unsuitable("the driver cannot parse " + PostgresqlSettings.ROOT
                    + ".url; check its hosts, ports and parameters");
        }
        requireChosenSslMode(parsed);
        return Objects.requireNonNull(new org.postgresql.Driver().connect(url, properties));
    }

    /** Runs before the login, because that already sends the password. {@code ssl=true} means {@code verify-full}. */
    static void requireChosenSslMode(Properties url) throws SQLException {
        String ssl = url.getProperty("ssl", "false");
        boolean isChosen = url.getProperty("sslmode") != null || ssl.isEmpty() || Boolean.parseBoolean(ssl);
        boolean isLoopback = Arrays.stream(
                        url.getProperty("PGHOST", "localhost").split(",", -1))
                .allMatch(host -> host.isEmpty() || HostName.of(host).isLoopback());
        if (!isChosen && !isLoopback) {
            throw SqlErrors.unsuitable("the URL has no sslmode, so the driver would send the password and all data to"
                    + " any server that answers, even unencrypted; add sslmode=verify-full&sslrootcert=CA-FILE to the"
                    + " URL, or sslmode=prefer if you trust the network");
        }
    }

    private static void requireSuitableServer(
            Connection connection, PostgresqlSettings settings, boolean usesCommitDefault) throws SQLException {
        boolean canSeeActivity;
        try (PreparedStatement query = Transaction.prepareScript(connection, SELECT_SERVER_STATUS)) {
            query.execute();
            query.getMoreResults();
            try (ResultSet status = query.getResultSet()) {
                status.next();
                if (status.getInt(1) < MIN_SERVER_VERSION) {
                    throw SqlErrors.unsuitable(
                            "the server has version " + status.getInt(1) / 10_000 + ", but Muster needs 15 or later");
                }
                if (status.getBoolean(2) || status.getBoolean(3)) {
                    throw new SQLException(SqlErrors.NOT_PRIMARY, CANNOT_CONNECT);
                }
                if (settings.requiresDurableCommits() && status.getBoolean(5)) {
                    throw SqlErrors.unsuitable(SqlErrors.describeUndurable("fsync"));
                }
                if (settings.requiresDurableCommits() && status.getBoolean(4) && usesCommitDefault) {
                    throw SqlErrors.unsuitable(SqlErrors.describeUndurable("synchronous_commit"));
                }
                canSeeActivity = status.getBoolean(6);
            }
        }
        // Every further commit would occupy one more connection slot until the standby returns.
        if (canSeeActivity && isCommitWaiting(connection, settings)) {
            throw new SQLException(WAITING_FOR_STANDBY, CANNOT_CONNECT);
        }
    }

    private static boolean isCommitWaiting(Connection connection, PostgresqlSettings settings) throws SQLException {
        try (PreparedStatement query = Transaction.prepareScript(connection, FIND_WAITING_COMMIT)) {
            query.setDouble(1, settings.timeout().toMillis() / 2000.0);
            query.setString(2, PostgresqlSchema.qualify(Transaction.MARKER, settings.schema()));
            query.execute();
            query.getMoreResults();
            return query.getResultSet().next();
        }
    }
}
