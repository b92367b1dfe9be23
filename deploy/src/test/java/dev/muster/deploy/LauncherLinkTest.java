package dev.muster.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs a copy of the launcher through symbolic links, with a {@code java} that prints the checkout it was given. */
@DisabledOnOs(OS.WINDOWS)
@Tag("real-time")
@Tag("extended")
class LauncherLinkTest {
    private Path home;
    private Path checkout;
    private Path launcher;

    @BeforeEach
    void install(@TempDir Path folder) throws IOException {
        home = folder.toRealPath();
        checkout = Files.createDirectories(home.resolve("my projects/muster"));
        launcher = Files.copy(Path.of("../muster"), checkout.resolve("muster"), StandardCopyOption.COPY_ATTRIBUTES);
        program("jdk/bin/java", "if [ \"$1\" = -version ]; then echo 'openjdk version \"17\"'; else echo \"$2\"; fi");
        // Like the readlink of older macOS versions, this one has no -f option.
        program("tools/readlink", "case $1 in -*) exit 1 ;; esac; PATH=${PATH#*:} exec readlink \"$1\"");
    }

    @Test
    void finds_the_checkout_without_a_link() throws Exception {
        assertThat(checkoutFoundBy("my projects/muster/muster")).isEqualTo(checkout);
    }

    @Test
    void follows_an_absolute_link() throws Exception {
        link("bin/muster", launcher.toString());

        assertThat(checkoutFoundBy("bin/muster")).isEqualTo(checkout);
    }

    @Test
    void follows_a_chain_of_relative_links() throws Exception {
        link("opt/tools/m", "../../my projects/muster/muster");
        link("bin/-current", "../opt/tools/m");
        link("bin/muster", "-current");

        assertThat(checkoutFoundBy("bin/muster")).isEqualTo(checkout);
    }

    @Test
    void resolves_a_relative_link_from_the_real_location_of_a_linked_directory() throws Exception {
        link("usr/local/bin/muster", "../../../my projects/muster/muster");
        link("bin", "usr/local/bin");

        assertThat(checkoutFoundBy("bin/muster")).isEqualTo(checkout);
    }

    private void link(String name, String target) throws IOException {
        Files.createDirectories(home.resolve(name).getParent());
        Files.createSymbolicLink(home.resolve(name), Path.of(target));
    }

    private void program(String name, String script) throws IOException {
        Path file = home.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private Path checkoutFoundBy(String command) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", command, "doctor")
                .directory(home.toFile())
                .redirectErrorStream(true);
        builder.environment().put("JAVA_HOME", home.resolve("jdk").toString());
        builder.environment().put("PATH", home.resolve("tools") + ":" + System.getenv("PATH"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(process.waitFor()).as(output).isZero();
        return Path.of(output);
    }
}
