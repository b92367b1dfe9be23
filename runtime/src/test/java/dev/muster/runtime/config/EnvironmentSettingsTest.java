package dev.muster.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EnvironmentSettingsTest {
    private static final String DRIVER = "datastax-java-driver.";
    private static final String VARIABLE = "DATASTAX_JAVA_DRIVER_";

    private final List<String> refusals = new ArrayList<>();
    private Config builder = ConfigFactory.parseString("muster { cluster-name = shop, store = cassandra }");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DATASTAX_JAVA_DRIVER_ADVANCED_SSL_ENGINE_FACTORY_CLASS | Tls | advanced.ssl-engine-factory.class | Tls
            DATASTAXJAVADRIVER_ADVANCED_SSLENGINEFACTORY_CLASS     | Tls | advanced.ssl-engine-factory.class | Tls
            datastax-java-driver.advanced.protocol.compression     | lz4 | advanced.protocol.compression     | lz4
            DATASTAX_JAVA_DRIVER_BASIC_CONTACT_POINTS        | a:1, b:1 | basic.contact-points       | [a:1, b:1]
            DATASTAX_JAVA_DRIVER_BASIC_REQUEST_TIMEOUT       | 3s       | basic.request.timeout      | 3s
            DATASTAX_JAVA_DRIVER_PROFILES_MUSTER_READS_BASIC_REQUEST_CONSISTENCY | ALL | profiles.muster-reads.basic.request.consistency | ALL
            """)
    void a_variable_sets_an_option_of_the_driver(String name, String value, String key, String expected) {
        Config merged = merge("", Map.of(name, value));

        assertThat(merged.getAnyRef(DRIVER + key)).hasToString(expected);
        assertThat(refusals).isEmpty();
    }

    @Test
    void numbered_variables_form_a_list_in_numeric_order() {
        String name = VARIABLE + "BASIC_CONTACT_POINTS_";

        Config merged = merge("", Map.of(name + 10, "c:1", name + 0, "a:1", name + 2, "b:1"));

        assertThat(merged.getStringList(DRIVER + "basic.contact-points")).containsExactly("a:1", "b:1", "c:1");
        assertThat(refusals).isEmpty();
    }

    @Test
    void a_password_keeps_its_spaces_and_loses_its_line_break() {
        Config merged = merge("", Map.of(VARIABLE + "ADVANCED_AUTH_PROVIDER_PASSWORD", " a,b \n"));

        assertThat(merged.getString(DRIVER + "advanced.auth-provider.password")).isEqualTo(" a,b ");
    }

    @Test
    void refuses_a_misspelled_driver_variable_without_its_value() {
        merge("", Map.of(VARIABLE + "ADVANCED_AUTH_PROVIDER_PASWORD", "secret"));

        assertThat(refusals)
                .singleElement()
                .asString()
                .contains("PASWORD matches no setting", "write " + VARIABLE + "ADVANCED_AUTH_PROVIDER_PASSWORD")
                .doesNotContain("secret");
    }

    @Test
    void refuses_driver_variables_when_the_store_is_not_cassandra() {
        builder = builder.withoutPath("muster.store");

        merge("", Map.of(VARIABLE + "BASIC_CONTACT_POINTS", "a:1"));

        assertThat(refusals).singleElement().asString().contains("muster.store is sqlite");
    }

    @ParameterizedTest
    @CsvSource({
        "MUSTER_TLS_PASSWORD, muster.tls.password",
        "DATASTAX_JAVA_DRIVER_ADVANCED_AUTH_PROVIDER_PASSWORD, datastax-java-driver.advanced.auth-provider.password"
    })
    void refuses_an_overridden_variable_without_either_value(String name, String key) {
        Config merged = merge(key + " = secret1", Map.of(name, "secret2"));

        assertThat(merged.getString(key)).isEqualTo("secret1");
        assertThat(refusals)
                .singleElement()
                .asString()
                .contains(name + " has no effect", key)
                .doesNotContain("secret");
    }

    @Test
    void accepts_a_variable_when_another_source_has_the_same_value() {
        merge("muster.port = 7400", Map.of("MUSTER_PORT", "7400"));

        assertThat(refusals).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"MUSTER_JOIN_TIMEOUT", "MUSTER_JOINTIMEOUT", "muster_jointimeout"})
    void accepts_a_variable_that_spring_boot_has_passed_on(String name) {
        builder = builder.withValue(
                "muster.join-timeout", ConfigValueFactory.fromAnyRef("120s", "environment variables"));

        merge("", Map.of(name, "PT2M"));

        assertThat(refusals).isEmpty();
    }

    @Test
    void refuses_two_spellings_with_different_values() {
        merge("", Map.of(VARIABLE + "BASIC_CONTACT_POINTS", "a:1", VARIABLE + "BASIC_CONTACT_POINTS_0", "b:1"));

        assertThat(refusals).singleElement().asString().contains("only one spelling takes effect");
    }

    @ParameterizedTest
    @ValueSource(strings = {"muster.join-timeout", "muster_jointimeout", "MUSTER-JOIN-TIMEOUT"})
    void refuses_a_muster_variable_with_other_separators(String name) {
        merge("", Map.of(name, "5s"));

        assertThat(refusals).singleElement().asString().contains("its name must be MUSTER_JOIN_TIMEOUT");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            muster.seeds = ["a:1", "b:1"] | MUSTER_SEEDS    | a:1, b:1
            muster.insecure = on          | MUSTER_INSECURE | true
            muster.port = 7400            | MUSTER_PORT     | 7401
            """)
    void accepts_another_spelling_of_the_same_value_and_another_port(String application, String name, String value) {
        merge(application, Map.of(name, value));

        assertThat(refusals).isEmpty();
    }

    private Config merge(String application, Map<String, String> environment) {
        Findings findings = new Findings();
        Config merged = SettingsReader.fromClassPath()
                .merge(builder, ConfigFactory.parseString(application), environment, findings);
        findings.risks().forEach(risk -> refusals.add(risk.description()));
        return merged;
    }
}
