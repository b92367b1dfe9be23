package dev.muster.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigMemorySize;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingParserTest {
    @ParameterizedTest(name = "{0} = {1} => {2}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '^',
            value = {
                "join-timeout | 5S | 5s",
                "join-timeout | 1min | 1m",
                "join-timeout | 5 seconds | 5 seconds",
                "join-timeout | 30 Sec | 30 s",
                "join-timeout | \"5s\" | 5s",
                "persistence.postgresql.journal.circuit-breaker.call-timeout | 0 | 0",
                "memory-budget | 64M | 64M",
                "insecure | TRUE | true",
                "insecure | yes | yes",
                "insecure | 1 | true",
                "insecure | Off | off",
                "downing.dry-run | On | on",
                "port | \"7355\" | 7355",
                "swim.lan.suspicion.factor | 6.5 | 6.5",
                "zone | ' eu-1 ' | eu-1",
                "downing.strategy | Keep-Majority | keep-majority",
                "discovery.file | ~/seeds | HOME/seeds",
                "data | \"/var/lib/shop\" | /var/lib/shop",
                "tls.password | \"secret\" | \"secret\""
            })
    void parses_common_spellings_of_values(String key, String written, String value) {
        assertThat(read(key, written + "\r").getString(key))
                .isEqualTo(value.replace("HOME", System.getProperty("user.home")));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {"web, worker", "web;worker;", "[\"web\", \"worker\"]", "'web','worker'", "web,,worker"})
    void parses_common_spellings_of_lists(String written) {
        assertThat(read("roles", written).getStringList("roles")).containsExactly("web", "worker");
    }

    @ParameterizedTest(name = "{0} = {1} => {2}")
    @CsvSource(
            delimiter = '|',
            value = {
                "join-timeout | soon | must be a time with its unit, such as 500ms, 5s or 2m, was 'soon'",
                "once.remember | 86400 | must be a time with its unit, such as 500ms, 5s or 2m, was '86400'",
                "once.remember | 1M | must be a time with its unit, such as 500ms, 5s or 2m, was '1M'",
                "memory-budget | 4096 | must be a size with its unit, such as 64KiB or 16MiB, was '4096'",
                "api.max-body | 2048 | must be a size with its unit, such as 64KiB or 16MiB, was '2048'",
                "insecure | perhaps | must be true or false, was 'perhaps'",
                "port | 7,355 | must be a number, was '7,355'",
                "port | 7.5 | must be a whole number, was 7.5",
                "persistence.sqlite.journal.circuit-breaker.call-timeout | x | must be a time with its unit, such as 500ms, 5s"
                        + " or 2m, was 'x'"
            })
    void an_invalid_value_is_rejected_with_key_value_and_source(String key, String written, String fault) {
        assertThatThrownBy(() -> read(key, written))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("muster." + key + " " + fault + ", in environment variable "
                        + SettingsReader.toVariableName("muster." + key));
    }

    @Test
    void a_journal_under_the_literal_path_of_an_earlier_release_is_still_used(@TempDir Path folder) throws Exception {
        String meant = folder.resolve("shop").toString();
        String written = meant + "\r";
        assertThat(DataDirectory.resolve(written, "muster-data")).isEqualTo(new DataDirectory(meant, ""));

        Files.createFile(Files.createDirectory(Path.of(written)).resolve("journal.db"));

        DataDirectory found = DataDirectory.resolve(written, "muster-data");
        assertThat(found.path()).isEqualTo(written);
        assertThat(found.warning())
                .endsWith("mkdir -p '" + meant + "' && mv $'" + meant + "\\r'/journal.db* '" + meant + "'");
    }

    @Test
    void a_blank_data_directory_means_the_default() {
        assertThat(DataDirectory.resolve("", "muster-data").path()).isEqualTo("muster-data");
    }

    @Test
    void values_that_members_compare_as_strings_keep_their_text() {
        Config merged = SettingsReader.fromClassPath()
                .merge(
                        ConfigFactory.parseString("muster { cluster-name = a, downing.local.lease = 3000 ms }"),
                        ConfigFactory.empty(),
                        Map.of("MUSTER_DOWNING_PROFILE", "LAN"));

        assertThat(List.of(merged.getString("muster.downing.local.lease"), merged.getString("muster.downing.profile")))
                .containsExactly("3000 ms", "LAN");
    }

    @Test
    void every_time_and_size_needs_its_unit() {
        SettingsReader reader = SettingsReader.fromClassPath();
        List<String> keys = ConfigFactory.defaultReference().withOnlyPath("muster").entrySet().stream()
                .filter(entry -> entry.getValue().unwrapped().toString().matches("[0-9.]+ ?[a-zA-Z]+"))
                .map(Map.Entry::getKey)
                .toList();

        assertThat(keys)
                .hasSizeGreaterThan(50)
                .allSatisfy(key -> assertThatThrownBy(() -> reader.merge(
                                ConfigFactory.empty(), ConfigFactory.parseString(key + " = 3600"), Map.of()))
                        .hasMessageContainingAll(key, "with its unit"));
    }

    @Test
    void a_duration_or_a_size_from_the_builder_has_its_unit() {
        Config builder = SettingsReader.parseBuilder(Map.of(
                "muster.once", Map.of("remember", Duration.ofHours(2)),
                "muster.largest-message", ConfigMemorySize.ofBytes(1 << 20)));

        Config merged = SettingsReader.fromClassPath().merge(builder, ConfigFactory.empty(), Map.of());

        assertThat(merged.getDuration("muster.once.remember")).hasHours(2);
        assertThat(merged.getBytes("muster.largest-message")).isEqualTo(1 << 20);
    }

    private static Config read(String key, String written) {
        return SettingsReader.fromClassPath()
                .merge(
                        ConfigFactory.parseString("muster.cluster-name = a"),
                        ConfigFactory.empty(),
                        Map.of(SettingsReader.toVariableName("muster." + key), written))
                .getConfig("muster");
    }
}
