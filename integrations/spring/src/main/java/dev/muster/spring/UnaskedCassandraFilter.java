package dev.muster.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Keeps Boot 3 from connecting to Cassandra only because Muster brings the driver: its health check would open a session to localhost, and fail the start.
 * An application that has Spring Data Cassandra, or a property {@code spring.cassandra.*}, gets its session. Boot 4 needs a module for that anyway.
 */
final class UnaskedCassandraFilter implements AutoConfigurationImportFilter, EnvironmentAware {
    private static final String CASSANDRA_AUTO_CONFIGURATION =
            "org.springframework.boot.autoconfigure.cassandra.CassandraAutoConfiguration";
    private static final String SPRING_DATA_TEMPLATE_CLASS =
            "org.springframework.data.cassandra.core.CassandraTemplate";
    private static final ConfigurationPropertyName CASSANDRA_PROPERTY_PREFIX =
            ConfigurationPropertyName.of("spring.cassandra");

    private boolean applicationUsesCassandra = ClassUtils.isPresent(SPRING_DATA_TEMPLATE_CLASS, null);

    @Override
    public void setEnvironment(Environment environment) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            applicationUsesCassandra |=
                    source.containsDescendantOf(CASSANDRA_PROPERTY_PREFIX) == ConfigurationPropertyState.PRESENT;
        }
    }

    @Override
    public boolean[] match(@Nullable String[] configurations, AutoConfigurationMetadata metadata) {
        boolean[] matches = new boolean[configurations.length];
        for (int i = 0; i < matches.length; i++) {
            matches[i] = applicationUsesCassandra || !CASSANDRA_AUTO_CONFIGURATION.equals(configurations[i]);
        }
        return matches;
    }
}
