package dev.muster.membership.settings;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.Config;
import dev.muster.membership.settings.SettingsFiles.PropertiesUse;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsFilesTest {
    private static final String WITH_PROFILE =
            "muster.shards=16\r\n#---\r\nspring.config.activate.on-profile=prod\r\nmuster.store=postgresql\r\n";

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"application.conf", "application.properties"})
    void a_byte_order_mark_does_not_hide_the_first_setting(String name) throws IOException {
        Path file = Files.writeString(directory.resolve(name), "\uFEFF  muster.data=volume\n", UTF_8);

        assertThat(load(PropertiesUse.ALL).getString("muster.data")).isEqualTo("volume");
        assertThat(SettingsFiles.parse(file.toFile()).getString("muster.data")).isEqualTo("volume");
    }

    @Test
    void properties_in_utf_16_are_refused() throws IOException {
        Files.writeString(directory.resolve("application.properties"), "muster.data=volume\n", UTF_16);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> load(PropertiesUse.ALL))
                .withMessageContainingAll("application.properties", "save it as UTF-8");
    }

    @Test
    void the_section_of_a_spring_profile_is_never_applied() throws IOException {
        Files.writeString(directory.resolve("application.properties"), WITH_PROFILE);

        assertThat(load(PropertiesUse.NONE).isEmpty()).isTrue();
        assertThat(load(PropertiesUse.UNCONDITIONAL).getObject("muster")).containsOnlyKeys("shards");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> load(PropertiesUse.ALL))
                .withMessageContaining("spring.config.activate");
    }

    @Test
    void a_profile_without_settings_of_the_node_is_accepted() throws IOException {
        Files.writeString(
                directory.resolve("application.properties"), WITH_PROFILE.replace("muster.store", "shop.store"));

        assertThat(load(PropertiesUse.ALL).getInt("muster.shards")).isEqualTo(16);
    }

    @Test
    void the_conf_file_takes_precedence() throws IOException {
        Files.writeString(directory.resolve("application.conf"), "muster.shards = 8");
        Files.writeString(directory.resolve("application.properties"), "muster.shards=16");

        assertThat(load(PropertiesUse.ALL).getInt("muster.shards")).isEqualTo(8);
    }

    private Config load(PropertiesUse use) throws IOException {
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {directory.toUri().toURL()}, null)) {
            thread.setContextClassLoader(loader);
            return SettingsFiles.loadApplication(use);
        } finally {
            thread.setContextClassLoader(previous);
        }
    }
}
