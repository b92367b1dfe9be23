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
 * Prevents Spring Boot 3 from auto-configuring Cassandra merely because Muster puts the driver on the class path.
 * Boot's health check would open a session to localhost and make startup fail.
 *
 * <p>The auto-configuration still runs if the application uses Spring Data Cassandra or sets a
 * {@code spring.cassandra.*} property. Spring Boot 4 is not affected, because it requires a separate module for
 * Cassandra.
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
