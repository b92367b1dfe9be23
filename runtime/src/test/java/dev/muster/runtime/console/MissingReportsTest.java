package dev.muster.runtime.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the console's scripts in Node.js, against a fake page. */
@Tag("extended")
class MissingReportsTest {
    private static final Path NODE = Path.of("/usr/bin/node");

    @ParameterizedTest
    @ValueSource(
            strings = {"stuck-workflows", "stalled-consumers", "overdue-messages", "views", "sources", "subscriptions"})
    void a_panel_is_shown_and_its_tab_is_marked_while_a_report_is_missing(String panel) throws IOException {
        Assumptions.assumeTrue(Files.isExecutable(NODE), "needs the package nodejs");
        Process process =
                new ProcessBuilder(NODE.toString()).redirectErrorStream(true).start();

        try (OutputStream program = process.getOutputStream()) {
            for (String name : List.of("fake-page", "tabs", "problems", "entity-views", "sources", "subscriptions")) {
                try (InputStream script = MissingReportsTest.class.getResourceAsStream(name + ".js")) {
                    script.transferTo(program);
                }
            }
            program.write(("play('" + panel + "');").getBytes(UTF_8));
        }

        try (InputStream output = process.getInputStream()) {
            assertThat(new String(output.readAllBytes(), UTF_8).lines()).containsExactly("shown?", "hidden", "shown?");
        }
    }
}
