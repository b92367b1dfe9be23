package dev.muster.spring.settings;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;

@Tag("extended")
class NodePropertiesTest {
    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "muster.join-timeout: 5s                    | {muster.join-timeout=5s}",
                "muster.joinTimeout: 5000                   | {muster.join-timeout=5000}",
                "muster.join_timeout: PT2M                  | {muster.join-timeout=120s}",
                "muster.discovery.interval: pt0.5s          | {muster.discovery.interval=500ms}",
                "muster.join-timeout: Paris                 | {muster.join-timeout=Paris}",
                "muster.largest-message: 64KB               | {muster.largest-message=65536 B}",
                "muster.largest-message: 1 MiB              | {muster.largest-message=1 MiB}",
                "muster.memory-budget: 64MB                 | {muster.memory-budget=67108864 B}",
                "muster.memory-budget: auto                 | {muster.memory-budget=auto}",
                "muster.zone: PT2M                          | {muster.zone=PT2M}",
                "muster.persistence.sqlite.synchronous: OFF | {muster.persistence.sqlite.synchronous=off}",
                "muster.insecure: yes                       | {muster.insecure=true}",
                "muster.port: ${PORT_OF_NODE:7355}          | {muster.port=7355}",
                "muster: {tls: }                            | {}",
                "muster.prot: 1                             | {muster.prot=1}",
                "muster.sedes: [a, b]                       | {muster.sedes=[a, b]}",
                "pekko.loggers: [a.B]                       | {pekko.loggers.0=a.B}",
                "server.port: 1                             | {}"
            })
    void values_follow_the_binding_rules_of_spring_boot(String yaml, String expected) throws IOException {
        assertThat(read(yaml, Map.of())).hasToString(expected);
    }

    @Test
    void a_list_for_pekko_replaces_that_of_a_later_source() throws IOException {
        assertThat(read("pekko.loggers: [a.B, a.C]", Map.of("pekko.loggers[0]", "a.D")))
                .hasToString("{pekko.loggers.0=a.D}");
    }

    @Test
    void lists_are_bound_as_lists_for_the_driver_which_cannot_parse_them_from_strings() throws IOException {
        String yaml = """
                muster.durableKeys: [a, "b,c"]
                datastax-java-driver:
                  basic.contact-points: one:9042, two:9042
                  advanced.ssl-engine-factory.truststore-path: trust.p12
                """;

        assertThat(read(yaml, Map.of()))
                .isEqualTo(Map.of(
                        "muster.durable-keys", List.of("a", "b,c"),
                        "datastax-java-driver.basic.contact-points", List.of("one:9042", "two:9042"),
                        "datastax-java-driver.advanced.ssl-engine-factory.truststore-path", "trust.p12"));
    }

    @ParameterizedTest(name = "{0}={1} => {2}")
    @CsvSource(
            delimiter = '|',
            value = {
                "MUSTER_JOIN_TIMEOUT   | 9s  | muster.join-timeout=9s",
                "MUSTER_JOINTIMEOUT    | 9s  | muster.join-timeout=9s",
                "MUSTER_DURABLE_KEYS   | x,y | muster.durable-keys=x,y",
                "MUSTER_DURABLEKEYS_0  | x   | muster.durable-keys=[x]",
                "MUSTER_DURABLE_KEYS_0 | x   | muster.durable-keys=[x]",
                "DATASTAX_JAVA_DRIVER_BASIC_CONTACT_POINTS | a:1,b:1 | contact-points=[a:1, b:1]",
                "DATASTAXJAVADRIVER_ADVANCED_SSLENGINEFACTORY_CLASS | Default | ssl-engine-factory.class=Default",
                "DATASTAX_JAVA_DRIVER_ADVANCED_SSL_ENGINE_FACTORY_TRUSTSTORE_PATH | t.p12 | truststore-path=t.p12",
                "DATASTAXJAVADRIVER_ADVANCED_SSLENGINEFACTORY_CIPHERSUITES | a,b | cipher-suites=[a, b]",
                "DATASTAXJAVADRIVER_ADVANCED_SSLENGINEFACTORY_KEYSTORERELOADINTERVAL | PT1M | reload-interval=60s",
                "DATASTAXJAVADRIVER_PROFILES_MUSTER_BASIC_REQUEST_PAGESIZE | 7 | muster.basic.request.page-size=7"
            })
    void the_environment_wins_over_the_file_in_either_spelling(String name, String value, String expected)
            throws IOException {
        Map<String, Object> read = read("muster: {join-timeout: 5s, durable-keys: [a, b]}", Map.of(name, value));

        assertThat(read.toString()).contains(expected);
    }

    @Test
    void unknown_variables_are_left_for_the_node_to_check() throws IOException {
        Map<String, Object> variables = Map.of("MUSTER_PORT", "tcp://10.0.0.1:7355", "MUSTER_HOME", "/opt/muster");

        assertThat(read("muster.port: 7355", variables)).isEqualTo(Map.of("muster.port", "7355"));
    }

    @Test
    void list_elements_can_be_indexed_with_dots() {
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        environment
                .getPropertySources()
                .addLast(new MapPropertySource(
                        StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME,
                        Map.of(
                                "datastax-java-driver.basic.contact-points.0", "one:9042",
                                "datastax-java-driver.basic.contact-points.1", "two:9042",
                                "datastax-java-driver.advanced.ssl-engine-factory.cipher-suites.0",
                                        "TLS_AES_128_GCM_SHA256",
                                "datastax-java-driver.profiles.2.basic.request.timeout", "2s")));
        ConfigurationPropertySources.attach(environment);

        assertThat(NodeProperties.of(environment))
                .isEqualTo(Map.of(
                        "datastax-java-driver.basic.contact-points", List.of("one:9042", "two:9042"),
                        "datastax-java-driver.advanced.ssl-engine-factory.cipher-suites",
                                List.of("TLS_AES_128_GCM_SHA256"),
                        "datastax-java-driver.profiles.2.basic.request.timeout", "2s"));
    }

    private static Map<String, Object> read(String yaml, Map<String, Object> variables) throws IOException {
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        environment
                .getPropertySources()
                .addLast(new SystemEnvironmentPropertySource(
                        StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables));
        new YamlPropertySourceLoader()
                .load("application.yml", new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8)))
                .forEach(environment.getPropertySources()::addLast);
        ConfigurationPropertySources.attach(environment);
        Map<String, Object> values = new TreeMap<>(NodeProperties.of(environment));
        values.replaceAll((key, value) -> value instanceof ConfigValue marked ? marked.unwrapped() : value);
        return values;
    }
}
