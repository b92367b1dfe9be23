package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ServerOptionsTest {
    private static final Map<String, String> ENVIRONMENT = Map.of(
            "DATASTAX_JAVA_DRIVER_BASIC_CONTACT_POINTS", "127.0.0.2:9042",
            "DATASTAX_JAVA_DRIVER_ADVANCED_SSL_ENGINE_FACTORY_CLASS", "DefaultSslEngineFactory");

    @Test
    void commands_read_the_same_driver_variables_as_a_node() {
        Config config = new ServerOptions().config(ENVIRONMENT);

        assertThat(config.getStringList(DriverSettings.CONTACT_POINTS)).containsExactly("127.0.0.2:9042");
        assertThat(config.getString("datastax-java-driver.advanced.ssl-engine-factory.class"))
                .isEqualTo("DefaultSslEngineFactory");
    }

    @Test
    void an_option_overrides_a_variable() {
        ServerOptions options = new ServerOptions();
        options.setServers("127.0.0.3:9042");

        assertThat(options.config(ENVIRONMENT).getStringList(DriverSettings.CONTACT_POINTS))
                .containsExactly("127.0.0.3:9042");
    }
}
