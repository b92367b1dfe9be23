package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@code muster} script in a shell. */
@Tag("real-time")
@Tag("extended")
class LaunchScriptTest {
    private static final Path SCRIPT = Path.of("..", "muster").toAbsolutePath().normalize();

    @TempDir
    private Path home;

    @Test
    void an_unknown_command_prints_its_name_and_the_usage() throws Exception {
        Result result = muster(Map.of(), "bogus");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.text()).contains("unknown command 'bogus'", "usage: muster COMMAND");
    }

    @Test
    void ctl_lists_its_commands() throws Exception {
        Result result = muster(Map.of(), "ctl", "tables");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.text()).contains("unknown ctl command 'tables'; use 'schema', 'upgrade-keyspace', 'journal'");
    }

    @Test
    void an_old_java_is_rejected_in_one_sentence() throws Exception {
        fakeJava("openjdk version \\\"11.0.2\\\" 2019-01-15");

        Result result = muster(Map.of("JAVA_HOME", home.toString()), "demo");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.text().lines())
                .singleElement()
                .asString()
                .contains("is Java 11, but Muster needs 17 or later");
    }

    @Test
    void java_8_is_rejected_too() throws Exception {
        fakeJava("java version \\\"1.8.0_402\\\"");

        Result result = muster(Map.of("JAVA_HOME", home.toString()), "doctor");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.text()).contains("Muster needs 17 or later");
    }

    @Test
    void an_invalid_java_home_is_rejected_in_one_sentence() throws Exception {
        Result result = muster(Map.of("JAVA_HOME", home.toString()), "demo");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.text().lines()).singleElement().asString().contains("it does not contain bin/java");
    }

    @Test
    void a_build_shows_its_progress_and_only_the_errors_of_a_failure() throws Exception {
        Path script = Files.copy(SCRIPT, home.resolve("muster"));
        Path maven = Files.writeString(home.resolve("mvnw"), """
                #!/bin/sh
                echo '[INFO] Building Muster Replicated Data 0.1.0-SNAPSHOT       [5/9]'
                echo '[INFO] Compiling 80 source files'
                echo '[ERROR] Counter.java:[3,1] illegal start of type'
                printf 'a last line without its end'
                exit 1
                """);
        assertThat(maven.toFile().setExecutable(true)).isTrue();

        Result result = run(script, Map.of(), "demo");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.text())
                .containsSubsequence("[5/9] Muster Replicated Data\n", "illegal start of type", "the build failed")
                .doesNotContain("Compiling");
    }

    private void fakeJava(String versionLine) throws IOException {
        Path java = Files.createDirectories(home.resolve("bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\necho \"" + versionLine + "\" >&2\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
    }

    private static Result muster(Map<String, String> environment, String... arguments) throws Exception {
        return run(SCRIPT, environment, arguments);
    }

    private static Result run(Path script, Map<String, String> environment, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("sh", script.toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().putAll(environment);
        Process process = builder.start();
        process.getOutputStream().close();
        String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(20, TimeUnit.SECONDS)).isTrue();
        return new Result(process.exitValue(), text);
    }

    private record Result(int exitCode, String text) {}
}
