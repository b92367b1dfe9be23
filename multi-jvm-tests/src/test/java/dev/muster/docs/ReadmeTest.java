package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles and runs the Java examples of {@code README.md}, each of which must be a complete source file. */
@Tag("real-time")
class ReadmeTest {
    private static final MarkdownPage README = MarkdownPage.read(Path.of("README.md"));

    @TempDir
    static Path directory;

    private static ExampleProject project;

    @BeforeAll
    static void compile() throws IOException {
        project = ExampleProject.compile(directory, README.code("java"));
    }

    @Test
    void the_unit_test_passes() throws Exception {
        assertThat(project.runTests()).isOne();
    }

    @Test
    void the_program_prints_the_output_shown() throws Exception {
        project.packageJar(directory.resolve("example.jar"), "Main");

        String output = Subprocess.run(
                directory, List.of(Subprocess.JDK_BIN.resolve("java").toString(), "-jar", "example.jar"));

        assertThat(output.lines().toList())
                .containsSubsequence(README.code("text").get(0).lines().toList());
    }
}
