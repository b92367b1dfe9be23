package dev.muster.runtime;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.cassandra.CassandraSettings;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.runtime.config.Findings;
import dev.muster.runtime.config.IneffectiveSettings;
import dev.muster.runtime.config.SettingsReader;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.startup.StartupPlan;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;

/** Gives tests in other packages access to the node's settings reader, which is not public API. */
public final class TestSettingsReader {
    private TestSettingsReader() {}

    /**
     * Returns the settings of a node with this environment, including the system properties in its
     * {@code JDK_JAVA_OPTIONS}.
     *
     * @throws IllegalArgumentException if the settings are invalid or cause a warning
     */
    public static NodeSettings read(Map<String, String> environment) {
        Map<String, String> properties = Arrays.stream(
                        environment.getOrDefault("JDK_JAVA_OPTIONS", "").split(" "))
                .filter(option -> option.startsWith("-D"))
                .map(option -> option.substring(2).split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        Findings findings = new Findings();
        Config merged = SettingsReader.fromClassPath()
                .merge(
                        ConfigFactory.parseMap(Map.of("muster.cluster-name", "shop")),
                        StartupPlan.splitContactPoints(ConfigFactory.parseMap(properties)),
                        environment,
                        findings);
        NodeSettings settings = SettingsReader.read(merged, null);
        if (settings.storage().store() == NodeSettings.Storage.Store.POSTGRESQL) {
            PostgresqlSettings.from(merged, null);
        } else {
            CassandraSettings.from(merged);
        }
        IneffectiveSettings.checkNetwork(settings, findings);
        IneffectiveSettings.checkStore(settings, merged, false, findings);
        if (!findings.risks().isEmpty() || !findings.warnings().isEmpty()) {
            throw new IllegalArgumentException(findings.risks() + " " + findings.warnings());
        }
        return settings;
    }
}
