package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the README's program as the module that the manual declares. A package that is in two jars fails its start. */
@Tag("extended")
class ModulePathIT {
    private static final MarkdownPage README = MarkdownPage.read(Path.of("README.md"));
    private static final MarkdownPage DEPLOYMENT = MarkdownPage.read(Path.of("docs/reference/deployment.md"));
    private static final String MODULE = "com.example.shop";

    @TempDir
    Path directory;

    @Test
    void the_readmes_program_prints_the_output_shown() throws Exception {
        String jars = Files.readString(Path.of("target/module-path.txt")).strip();
        List<String> compile = new ArrayList<>(List.of(tool("javac"), "--module-path", jars, "-d", "classes"));
        compile.addAll(writeSources());
        Subprocess.run(directory, compile);

        String output = Subprocess.run(
                directory,
                List.of(
                        tool("java"),
                        "--module-path",
                        jars + File.pathSeparator + "classes",
                        "--add-modules",
                        "ALL-MODULE-PATH,ALL-DEFAULT",
                        "--module",
                        MODULE + "/" + MODULE + ".Main"));

        assertThat(output.lines().toList())
                .containsSubsequence(README.code("text").get(0).lines().toList());
    }

    private List<String> writeSources() throws IOException {
        String header = "package " + MODULE + ";\n";
        return List.of(
                write("module-info.java", find(DEPLOYMENT, "module " + MODULE)),
                write("Counter.java", header + find(README, "class Counter ")),
                write("Main.java", header + find(README, "class Main ")));
    }

    private String write(String name, String source) throws IOException {
        return Files.writeString(directory.resolve(name), source).toString();
    }

    private static String find(MarkdownPage page, String declaration) {
        return page.code("java").stream()
                .filter(code -> code.contains(declaration))
                .findFirst()
                .orElseThrow();
    }

    private static String tool(String name) {
        return Subprocess.JDK_BIN.resolve(name).toString();
    }
}
