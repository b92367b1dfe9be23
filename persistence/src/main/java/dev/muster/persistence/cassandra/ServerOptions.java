package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.settings.SettingsFiles;
import dev.muster.membership.settings.SettingsFiles.PropertiesUse;
import java.io.File;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import picocli.CommandLine.Option;

/** The command-line options that select a Cassandra cluster and keyspace. Not thread safe. */
public final class ServerOptions {
    /** The help text for these options. */
    public static final String USAGE = """
              --servers HOST:PORT,...  the Cassandra contact points; default 127.0.0.1:9042
              --datacenter NAME        the local data center; default datacenter1
              --keyspace NAME          default muster
              --config FILE            an application.conf with the same settings, and with TLS and authentication\
            """;

    private static final Logger LOG = OneLineLogger.of(ServerOptions.class);
    private static final String DATACENTER = DriverSettings.ROOT + "." + DriverSettings.DATACENTER;

    private final Map<String, Object> overrides = new HashMap<>();

    @Option(names = "--config")
    private String file = "";

    @Option(names = "--servers")
    void setServers(String servers) {
        overrides.put(DriverSettings.CONTACT_POINTS, List.of(servers.split(",", -1)));
    }

    @Option(names = "--datacenter")
    void setDatacenter(String name) {
        overrides.put(DATACENTER, name);
    }

    @Option(names = "--keyspace")
    void setKeyspace(String name) {
        overrides.put("muster.persistence.cassandra.keyspace", name);
    }

    /** Returns the value of {@code --config}, or an empty string. */
    public String configFile() {
        return file;
    }

    /**
     * Returns a root configuration built from the options, the environment, the configuration file and the defaults.
     *
     * @throws ConfigException if the file cannot be read
     */
    public Config config() {
        return config(System.getenv());
    }

    /**
     * Builds the configuration. Command-line options override environment variables, which override the configuration
     * file, as on a node.
     */
    Config config(Map<String, String> environment) {
        Config fileConfig = file.isEmpty() ? ConfigFactory.empty() : SettingsFiles.parse(new File(file));
        Map<String, Object> defaults =
                Map.of(DriverSettings.CONTACT_POINTS, List.of("127.0.0.1:9042"), DATACENTER, "datacenter1");
        Config files = fileConfig
                .withFallback(ConfigFactory.parseMap(defaults))
                .withFallback(ConfigFactory.load(SettingsFiles.loadApplication(PropertiesUse.UNCONDITIONAL)))
                .resolve();
        DriverVariables variables = DriverVariables.read(environment, files);
        if (!variables.unknownNames().isEmpty()) {
            LOG.warn("These variables match no setting of the Cassandra driver: {}", variables.unknownNames());
        }
        return ConfigFactory.parseMap(overrides)
                .withFallback(variables.values())
                .withFallback(files);
    }
}
