package dev.muster.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.muster.runtime.TestSettingsReader;
import dev.muster.runtime.settings.NodeSettings;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class SystemdTest {
    private static final Path ANALYZE = Path.of("/usr/bin/systemd-analyze");

    @TempDir
    private Path folder;

    @Test
    void systemd_accepts_the_unit_and_reports_an_invalid_key() throws Exception {
        assumeTrue(Files.isExecutable(ANALYZE), ANALYZE + " is not installed (Debian package systemd)");
        String unit = Files.readString(Path.of("systemd", "shop.service"))
                .replace("/usr/bin/java", System.getProperty("java.home") + "/bin/java");

        assertThat(complaints(unit)).doesNotContain("shop.service");
        assertThat(complaints(unit.replace("TimeoutStopSec", "TimeoutStop"))).contains("shop.service", "TimeoutStop");
    }

    @Test
    void systemd_accepts_the_schema_step() throws Exception {
        assumeTrue(Files.isExecutable(ANALYZE), ANALYZE + " is not installed (Debian package systemd)");
        String unit = Files.readString(Path.of("systemd", "shop-schema@.service"))
                .replace("/usr/bin/java", System.getProperty("java.home") + "/bin/java");

        assertThat(complaints(unit)).doesNotContain("shop.service");
    }

    @Test
    void the_pause_grows_with_each_failed_start_in_a_row() throws Exception {
        String script = Files.readString(Path.of("systemd", "shop.service"))
                .replaceFirst("(?s).*ExecStopPost=/bin/sh -c '([^']*)'.*", "$1")
                .replace("$$", "$")
                .replace("/run/shop", folder.toString())
                .replace("sleep", "echo");
        String exits = "for EXIT_STATUS in 2 2 4 1 2 2 2 2 2 2 2 2 143; do " + script + "; done";

        Process shell = new ProcessBuilder("/bin/sh", "-c", exits).start();

        assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines())
                .containsExactly("10", "20", "10", "20", "30", "40", "50", "60", "70", "80", "80");
    }

    @Test
    void a_node_accepts_the_variables_and_discovers_the_others_through_the_store() throws Exception {
        NodeSettings.Network network = readSettings().network();

        assertThat(network.tls()).isNotNull();
        assertThat(network.discovery().method()).isEqualTo(NodeSettings.Discovery.Method.STORE);
    }

    /** The unit makes the rest of the file system read-only. */
    @Test
    void hand_overs_are_kept_in_the_state_directory() throws Exception {
        Path data = readSettings().storage().data();

        assertThat(Files.readAllLines(Path.of("systemd", "shop.service")))
                .contains("StateDirectory=shop", "WorkingDirectory=/var/lib/shop");
        assertThat(data.toAbsolutePath()).startsWithRaw(Path.of("").toAbsolutePath());
    }

    private static NodeSettings readSettings() throws Exception {
        Map<String, String> environment = Files.readAllLines(Path.of("systemd", "shop.env")).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(line -> line.replace("\"", "").split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        return TestSettingsReader.read(environment);
    }

    /**
     * Returns the output of {@code systemd-analyze verify}. The exit code is 0 even for an unknown key, and the output
     * may mention the machine's own units.
     */
    private String complaints(String unit) throws Exception {
        Path file = Files.writeString(folder.resolve("shop.service"), unit);
        Process analyze = new ProcessBuilder(ANALYZE.toString(), "verify", file.toString())
                .redirectErrorStream(true)
                .start();
        return new String(analyze.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
