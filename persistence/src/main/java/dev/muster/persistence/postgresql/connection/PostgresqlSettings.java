package dev.muster.persistence.postgresql.connection;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The settings under {@code muster.persistence.postgresql}, which {@code reference.conf} describes.
 *
 * @param dataSource the source of connections, or null to connect to {@code url}
 * @param connections the most connections that the node holds at a time
 */
public record PostgresqlSettings(
        String url,
        String user,
        String password,
        @Nullable DataSource dataSource,
        String schema,
        boolean createsSchema,
        boolean requiresDurableCommits,
        Duration timeout,
        int connections) {
    public static final String ROOT = "muster.persistence.postgresql";

    /** One for the cluster record, and two so that a slow query of a view does not block the entities. */
    public static final int MIN_CONNECTIONS = 3;

    /** One for each thread, of which views have three. */
    private static final int MAX_CONNECTIONS = 10;

    private static final Pattern URL = Pattern.compile("jdbc:postgresql:([^?@;=\\s]*)(?:\\?.*)?");

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if one is invalid; the message names its key and never contains credentials
     */
    public PostgresqlSettings {
        if (dataSource == null && !URL.matcher(url).matches()) {
            throw new IllegalArgumentException(ROOT + ".url must be a JDBC URL such as jdbc:postgresql://db:5432/shop, "
                    + describeInvalidUrl(url));
        }
        // The driver would log such a URL as a warning, with any password.
        if (dataSource == null && url.matches("jdbc:postgresql://([^/?]+|[^?]*/[^?]*/[^?]*)(\\?.*)?")) {
            throw new IllegalArgumentException(
                    ROOT
                            + ".url must have exactly one '/' between the hosts and the database, as in jdbc:postgresql://db:5432/shop");
        }
        if (!schema.matches("(?!pg_)[a-z_][a-z0-9_]{0,62}")) {
            throw new IllegalArgumentException(ROOT
                    + ".schema must be 1 to 63 lowercase letters, digits and underscores, not starting with a digit or pg_, was \""
                    + schema + "\"");
        }
        if (timeout.compareTo(Duration.ofSeconds(1)) < 0 || timeout.compareTo(Duration.ofSeconds(60)) > 0) {
            throw new IllegalArgumentException(
                    ROOT + ".timeout must be 1 s to 60 s, was " + timeout.toMillis() + " ms");
        }
        if (connections < MIN_CONNECTIONS || connections > MAX_CONNECTIONS) {
            throw invalidConnections(connections);
        }
    }

    /**
     * Reads the settings from the root configuration of an actor system.
     *
     * @throws IllegalArgumentException if a value is missing or invalid
     */
    public static PostgresqlSettings from(Config config, @Nullable DataSource dataSource) {
        try {
            Config own = config.getConfig(ROOT);
            return new PostgresqlSettings(
                    own.getString("url").strip(),
                    own.getString("user"),
                    own.getString("password"),
                    dataSource,
                    own.getString("schema"),
                    own.getBoolean("create-schema"),
                    own.getBoolean("require-durable-commits"),
                    own.getDuration("timeout"),
                    readConnections(own));
        } catch (ConfigException unreadable) {
            throw new IllegalArgumentException(String.valueOf(unreadable.getMessage()), unreadable);
        }
    }

    /** {@link Config#getInt} would cut off a fraction. */
    private static int readConnections(Config own) {
        String text = own.getString("connections").strip();
        if (!text.matches("\\d{1,9}")) {
            throw invalidConnections(text);
        }
        return Integer.parseInt(text);
    }

    private static IllegalArgumentException invalidConnections(Object value) {
        return new IllegalArgumentException(ROOT + ".connections must be a whole number from " + MIN_CONNECTIONS
                + " to " + MAX_CONNECTIONS + ", was " + value);
    }

    /** Names the database for messages, without credentials or other parameters. */
    public String describe() {
        Matcher parts = URL.matcher(url);
        return dataSource == null && parts.matches()
                ? "PostgreSQL at [" + parts.group(1).replaceFirst("^//", "") + "]"
                : "PostgreSQL behind the application's DataSource";
    }

    @Override
    public String toString() {
        return "the schema " + schema + " of " + describe();
    }

    /** Describes what is wrong without repeating the URL, which may contain a password. */
    private static String describeInvalidUrl(String url) {
        if (url.isEmpty()) {
            return "was empty";
        }
        if (url.matches("(?s)postgres(ql)?://.*")) {
            return "but it is a libpq URL; write postgres://USER:PASSWORD@HOST/DATABASE as jdbc:postgresql://HOST/DATABASE, and set user and password separately";
        }
        return url.startsWith("jdbc:postgresql:")
                ? "but it contains credentials, a space or a parameter before the '?'; set user and password separately"
                : "but it does not start with jdbc:postgresql:";
    }
}
