package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plays the page's tour in Node.js, against a fake cluster and a virtual clock. */
@Tag("extended")
class TourTest {
    private static final Path NODE = Path.of("/usr/bin/node");

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource({
        "true, cut, stop",
        "false, kill, stop",
        "true, cut, timeout",
        "true, cut, no-reply",
        "false, stop, no-reply",
        "false, kill, timeout",
        "false, kill, no-reply"
    })
    void a_step_that_fails_or_is_stopped_leaves_no_fault_behind(boolean canCut, String control, String trouble)
            throws IOException {
        assertThat(play(canCut, control, trouble)).isEqualTo("failed running running running");
    }

    @Test
    void a_visitor_who_takes_over_finds_the_cluster_as_it_was() throws IOException {
        assertThat(play(true, "cut", "takeover")).isEqualTo("failed running running cut");
    }

    @Test
    void a_tour_in_a_hidden_tab_keeps_its_lease_to_the_end() throws IOException {
        assertThat(play(false, "none", "hidden")).isEqualTo("ended running running running");
    }

    @Test
    void other_windows_get_every_sentence_including_the_result() throws IOException {
        List<String> sentences = run(true, "none", "none").stream().skip(1).toList();

        assertThat(sentences).hasSize(11).last().asString().contains("lost none");
        assertThat(sentences.get(7)).endsWith("the register has the later write.");
    }

    @Test
    void the_tour_goes_on_after_a_visitor_has_overwritten_its_register() throws IOException {
        assertThat(run(true, "none", "overwritten"))
                .startsWith("ended running running running")
                .contains("Merged: every click counts, and all copies are equal again.");
    }

    private String play(boolean canCut, String control, String trouble) throws IOException {
        return run(canCut, control, trouble).get(0);
    }

    /** Returns a line with the outcome, and one for each sentence that other windows could show. */
    private List<String> run(boolean canCut, String control, String trouble) throws IOException {
        assumeTrue(Files.isExecutable(NODE), "needs the package nodejs");
        for (String resource : List.of("/demo/tour.js", "/tour/fake-page.js", "/tour/play.js")) {
            try (InputStream in = TourTest.class.getResourceAsStream(resource)) {
                Files.copy(in, folder.resolve(resource.substring(resource.lastIndexOf('/') + 1)));
            }
        }
        for (String module : List.of("model.js", "replicas.js", "sources.js")) {
            Files.writeString(folder.resolve(module), "export * from './fake-page.js';");
        }
        Files.writeString(folder.resolve("package.json"), "{\"type\": \"module\"}");
        Process process = new ProcessBuilder(NODE.toString(), "play.js", String.valueOf(canCut), control, trouble)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        try (InputStream out = process.getInputStream()) {
            return new String(out.readAllBytes(), StandardCharsets.UTF_8)
                    .strip()
                    .lines()
                    .toList();
        }
    }
}
