package dev.muster.spring.settings;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.configurationmetadata.ConfigurationMetadataProperty;
import org.springframework.boot.configurationmetadata.ConfigurationMetadataRepositoryJsonBuilder;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.util.unit.DataSize;

/** Reads the generated configuration metadata as an IDE does. */
@Tag("extended")
class CompletionMetadataTest {
    private static final Set<String> STARTER_KEYS = Set.of(
            "management.muster.pages.enabled",
            "spring.muster.problem-details.enabled",
            "spring.muster.topics.enabled",
            "spring.muster.readiness.exclude",
            "spring.muster.exit-when-stopped",
            "spring.muster.sse.keep-alive",
            "spring.muster.sse.stall-timeout",
            "spring.muster.api.path-prefix");
    private static final Config REFERENCE = ConfigFactory.parseResources("reference.conf")
            .resolve(ConfigResolveOptions.noSystem().setAllowUnresolved(true))
            .withOnlyPath("muster");

    private static Map<String, ConfigurationMetadataProperty> properties;

    @BeforeAll
    static void read() throws IOException {
        try (InputStream file =
                Files.newInputStream(Path.of("target/classes/META-INF/spring-configuration-metadata.json"))) {
            properties = ConfigurationMetadataRepositoryJsonBuilder.create(file)
                    .build()
                    .getAllProperties();
        }
    }

    @Test
    void lists_the_keys_of_the_reference_files_and_of_the_starter() {
        assertThat(properties.keySet().stream().filter(key -> !STARTER_KEYS.contains(key)))
                .containsExactlyInAnyOrderElementsOf(
                        REFERENCE.entrySet().stream().map(Map.Entry::getKey).collect(Collectors.toSet()))
                .contains(
                        "muster.port",
                        "muster.swim.profile",
                        "muster.persistence.sqlite.readers",
                        "muster.persistence.postgresql.url",
                        "muster.once.most",
                        "muster.api.max-body");
    }

    @Test
    void defaults_match_the_reference_files_in_spring_boot_syntax() {
        REFERENCE.entrySet().forEach(setting -> {
            String key = setting.getKey();
            Object shown = properties.get(key).getDefaultValue();
            switch (properties.get(key).getType()) {
                case "java.time.Duration" ->
                    assertThat(DurationStyle.detectAndParse((String) shown))
                            .as(key)
                            .isEqualTo(REFERENCE.getDuration(key));
                case "org.springframework.util.unit.DataSize" ->
                    assertThat(DataSize.parse((String) shown).toBytes()).as(key).isEqualTo(REFERENCE.getBytes(key));
                case "java.lang.Boolean" -> assertThat(shown).as(key).isEqualTo(REFERENCE.getBoolean(key));
                case "java.lang.Integer", "java.lang.Double" ->
                    assertThat(((Number) shown).doubleValue()).as(key).isEqualTo(REFERENCE.getDouble(key));
                case "java.lang.String" -> assertThat(shown).as(key).isEqualTo(REFERENCE.getString(key));
                default -> assertThat((Object[]) shown).as(key).containsExactlyElementsOf(REFERENCE.getStringList(key));
            }
        });
    }

    @Test
    void the_store_offers_its_three_values() {
        assertThat(properties.get("muster.store").getHints().getValueHints())
                .extracting(hint -> hint.getValue().toString())
                .containsExactly("sqlite", "postgresql", "cassandra");
    }

    @Test
    void descriptions_are_the_comments_of_the_reference_files() {
        assertThat(properties.get("muster.join-timeout").getDescription()).startsWith("How long to try to join");
        assertThat(properties.get("muster.bind-port").getDescription()).contains("-1 for port");
        assertThat(properties.get("muster.tls.password").getDescription()).startsWith("Mutual TLS");
        assertThat(properties.get("muster.swim.lan.probe.interval").getDescription())
                .startsWith("The protocol period");
    }
}
