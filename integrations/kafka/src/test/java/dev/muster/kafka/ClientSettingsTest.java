package dev.muster.kafka;

import static dev.muster.kafka.LogContract.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.muster.runtime.source.LogReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No test here gets as far as a connection. */
class ClientSettingsTest {
    private static final String SERVERS = "127.0.0.1:0";

    @ParameterizedTest
    @CsvSource({
        "auto.offset.reset, earliest",
        "enable.auto.commit, true",
        "isolation.level, read_uncommitted",
        "allow.auto.create.topics, true",
        "check.crcs, false",
        "value.deserializer, org.apache.kafka.common.serialization.StringDeserializer"
    })
    void a_topic_refuses_a_setting_by_name(String name, String value) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Kafka.topic("t", Map.of("bootstrap.servers", SERVERS, name, value)))
                .withMessageContaining("[" + name + "]");
    }

    @ParameterizedTest
    @CsvSource({
        "acks, 1",
        "enable.idempotence, false",
        "retries, 0",
        "transactional.id, node-1",
        "partitioner.ignore.keys, true",
        "partitioner.class, org.apache.kafka.clients.producer.RoundRobinPartitioner",
        "value.serializer, org.apache.kafka.common.serialization.StringSerializer"
    })
    void a_sink_and_dead_letters_refuse_a_setting_by_name(String name, String value) {
        Map<String, String> settings = Map.of("bootstrap.servers", SERVERS, name, value);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> Kafka.sink("t", settings, event -> new byte[0]))
                .withMessageContaining("[" + name + "]");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Kafka.deadLetters("t", settings))
                .withMessageContaining("[" + name + "]");
    }

    @Test
    void one_set_of_properties_with_safe_values_serves_all_clients() {
        Properties settings = new Properties();
        settings.putAll(Map.of("bootstrap.servers", SERVERS, "acks", -1, "enable.auto.commit", false));
        settings.putAll(Map.of("group.id", "g", "value.serializer", ByteArraySerializer.class));

        assertThatCode(() -> {
                    Kafka.topic("t", settings);
                    Kafka.sink("t", settings, event -> new byte[0]);
                })
                .doesNotThrowAnyException();
    }

    @Test
    void a_source_never_writes_to_the_group_of_its_settings() {
        ClientSettings settings = ClientSettings.forReading(Map.of("bootstrap.servers", SERVERS, "group.id", "old"));

        assertThat(settings.groupOf("shop", "payments")).isEqualTo("old.payments");
    }

    @Test
    void the_servers_and_a_valid_name_are_required() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Kafka.topic("t", Map.of()))
                .withMessageContaining("[bootstrap.servers]");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Kafka.topic("a b", Map.of("bootstrap.servers", SERVERS)))
                .withMessageContaining("[a b]");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"u\" password=\"a\"hunter2\";",
                "org.apache.kafka.common.security.plain.PlainLoginModule hunter2;",
                "hunter2 required;"
            })
    void the_failure_of_a_malformed_login_quotes_no_secret(String jaas) {
        Map<String, String> settings = Map.of(
                "bootstrap.servers",
                SERVERS,
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                jaas);
        StringWriter trace = new StringWriter();

        try (LogReader reader = Kafka.topic("t", settings).open("cluster", "source")) {
            catchThrowable(() -> join(reader.partitions())).printStackTrace(new PrintWriter(trace));
        }

        assertThat(trace.toString())
                .contains("Failed to create a Kafka client", "***")
                .doesNotContain("hunter2");
    }

    @Test
    void stored_positions_stay_readable() {
        assertThat(Position.parse("42@q1_-Z.3"))
                .isEqualTo(new Position(42, "q1_-Z", Optional.of(3)))
                .hasToString("42@q1_-Z.3");
        assertThat(Position.parse("0@q1_-Z"))
                .isEqualTo(new Position(0, "q1_-Z", Optional.empty()))
                .hasToString("0@q1_-Z");
    }
}
