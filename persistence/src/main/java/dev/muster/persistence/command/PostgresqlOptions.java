package dev.muster.persistence.command;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import dev.muster.membership.settings.SettingsFiles;
import dev.muster.membership.settings.SettingsFiles.PropertiesUse;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import java.io.File;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import picocli.CommandLine.Option;

/**
 * The command-line options that select a PostgreSQL database and schema. Options override the nodes' environment
 * variables, which override the configuration files. Not thread safe.
 */
public final class PostgresqlOptions {
    /** The help text for these options. */
    public static final String USAGE = """
              --database JDBC-URL      default $MUSTER_PERSISTENCE_POSTGRESQL_URL. The credentials come from the URL, or from
                                       $MUSTER_PERSISTENCE_POSTGRESQL_USER and $MUSTER_PERSISTENCE_POSTGRESQL_PASSWORD
              --schema NAME            default $MUSTER_PERSISTENCE_POSTGRESQL_SCHEMA, or muster\
            """;

    private static final List<String> KEYS =
            List.of("url", "user", "password", "schema", "require-durable-commits", "timeout", "connections");

    /** Held in a field, because a logger that is garbage collected loses its level. */
    private static final Logger DRIVER_LOG = Logger.getLogger("org.postgresql");

    private final Map<String, String> overrides = new HashMap<>();

    /** Sets the JDBC URL. A command that has another name for this option calls it directly. */
    @Option(names = "--database")
    public void setUrl(String url) {
        overrides.put("url", url);
    }

    @Option(names = "--schema")
    public void setSchema(String schema) {
        overrides.put("schema", schema);
    }

    /**
     * Returns the settings for a command. They never allow creating the tables implicitly.
     *
     * @throws IllegalArgumentException if the URL is missing or a value is invalid; the message has no credentials
     */
    public PostgresqlSettings settings(Map<String, String> environment) {
        return settings(environment, "");
    }

    /** Like {@link #settings(Map)}, but also reads a configuration file, unless its name is empty. */
    public PostgresqlSettings settings(Map<String, String> environment, String configFile) {
        StoreOption.Kind.POSTGRESQL.requireDriver();
        // The driver logs a malformed URL in full, with any password.
        DRIVER_LOG.setLevel(Level.OFF);
        Config config = config(environment, configFile)
                .withOnlyPath(PostgresqlSettings.ROOT)
                .resolve();
        if (config.getString(PostgresqlSettings.ROOT + ".url").isBlank()) {
            throw new IllegalArgumentException("no database was given; use --database JDBC-URL, or set "
                    + variableName("url") + " as on the nodes");
        }
        return PostgresqlSettings.from(config, null);
    }

    /**
     * Returns the name of the schema, for a command that does not connect.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public String schema(Map<String, String> environment, String configFile) {
        Config noConnection = ConfigFactory.parseMap(
                        Map.of("url", "jdbc:postgresql:unused", "user", "", "password", ""))
                .atPath(PostgresqlSettings.ROOT);
        Config config = noConnection.withFallback(config(environment, configFile));
        return PostgresqlSettings.from(
                        config.withOnlyPath(PostgresqlSettings.ROOT).resolve(), null)
                .schema();
    }

    /** Returns the root configuration, in which substitutions that have no value remain unresolved. */
    public Config config(Map<String, String> environment, String configFile) {
        Map<String, String> values = new HashMap<>();
        for (String key : KEYS) {
            String value = environment.getOrDefault(variableName(key), "");
            if (!value.isEmpty()) {
                values.put(key, value);
            }
        }
        values.putAll(overrides);
        values.put("create-schema", "off");
        try {
            Config file = configFile.isEmpty() ? ConfigFactory.empty() : SettingsFiles.parse(new File(configFile));
            return ConfigFactory.parseMap(values, "the options and environment variables")
                    .atPath(PostgresqlSettings.ROOT)
                    .withFallback(file)
                    .withFallback(ConfigFactory.defaultOverrides())
                    .withFallback(SettingsFiles.loadApplication(PropertiesUse.UNCONDITIONAL))
                    .withFallback(ConfigFactory.defaultReference())
                    // The application's other settings may refer to variables that are set only on the nodes.
                    .resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
        } catch (ConfigException.Parse malformed) {
            // The parser's message quotes the text, which may be a password.
            throw new IllegalArgumentException("the configuration has a syntax error at "
                    + malformed.origin().description() + "; put values with special characters in double quotes");
        }
    }

    private static String variableName(String key) {
        return (PostgresqlSettings.ROOT + "." + key).replaceAll("[.-]", "_").toUpperCase(Locale.ROOT);
    }
}
