package dev.muster.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.benchmarks.measure.Figure;
import dev.muster.benchmarks.measure.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;

class ReportTest {
    @TempDir
    private Path folder;

    private Path page;
    private Path results;

    @BeforeEach
    void writePage() throws IOException {
        page = folder.resolve("benchmarks.md");
        results = folder.resolve("results");
        Files.writeString(page, "# Benchmarks\n\nBy hand.\n\n" + Report.BELOW + "\n\nold figures\n");
    }

    @Test
    void figures_of_all_runs_take_the_place_of_the_old_ones_and_the_text_stays() throws IOException {
        run("local --quick", 1, figure("tell", 100, 50));
        run("local --modes tell", 2, figure("tell", 600, 200));
        run("balance", 3, figure("ring", 1, 1));

        Report.write(results, page);

        assertThat(Files.readString(page)).isEqualTo("""
                # Benchmarks

                By hand.

                %s

                2 processors. Medians, with the lowest and highest round; in parentheses the first subject over this one.

                ### balance

                | | | muster | pekko |
                |---|---|---|---|
                | ring | thousand/s | 1 | 1 (1.00) |

                ![balance](benchmarks/balance.svg)

                `./muster bench balance`, 2026-12-18T16:00:03Z
                - quiet

                ### local

                | | | muster | pekko |
                |---|---|---|---|
                | tell | thousand/s | 600 | 200 (3.00) |

                ![local](benchmarks/local.svg)

                `./muster bench local --modes tell`, 2026-12-18T16:00:02Z
                - quiet
                """.formatted(Report.BELOW));
    }

    @Test
    void a_comparison_with_another_checkout_stays_off_the_page() throws IOException {
        run("local", 1, figure("tell", 600, 200));
        run("local --before ../old", 2, figure("tell", 777, 700));

        Report.write(results, page);

        assertThat(Files.readString(page)).contains("600").doesNotContain("777", "../old");
    }

    @Test
    void a_case_that_was_not_run_again_stays_if_the_machine_is_the_same() throws IOException {
        run("balance", 1, figure("ring", 1, 1));
        run("local", 2, figure("tell", 600, 200));
        Report.write(results, page);
        String before = Files.readString(page);
        Files.delete(results.resolve("1.json"));

        Report.write(results, page);
        assertThat(Files.readString(page)).isEqualTo(before);

        Files.writeString(page, before.replace("2 processors", "12 processors"));
        Report.write(results, page);
        assertThat(Files.readString(page)).contains("### local").doesNotContain("### balance");
    }

    @Test
    void a_chart_has_a_bar_for_each_subject_and_the_longest_has_the_whole_width() throws Exception {
        run("local", 1, figure("a < b & c", 600, 200));

        Report.write(results, page);

        Document chart = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(folder.resolve("benchmarks").resolve("local.svg").toFile());
        assertThat(chart.getElementsByTagName("text").item(0).getTextContent()).isEqualTo("a < b & c: thousand/s");
        assertThat(width(chart, 1)).isEqualTo("300.0");
        assertThat(width(chart, 2)).isEqualTo("100.0");
    }

    @Test
    void runs_of_different_machines_are_not_compared() throws IOException {
        run("local", 1, figure("tell", 1, 1));
        new Run("remote", "2026-12-18T16:00:00Z", "64 processors", List.of(), List.of(figure("tell", 1, 1)))
                .write(results.resolve("remote.json"));

        assertThatThrownBy(() -> Report.write(results, page))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("2 processors, 64 processors");
        assertThat(Files.readString(page)).endsWith("old figures\n");
    }

    @Test
    void without_runs_there_is_nothing_to_report() {
        assertThatThrownBy(() -> Report.write(results, page))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("begin with ./muster bench all");
    }

    private void run(String command, int second, Figure figure) throws IOException {
        new Run(command, "2026-12-18T16:00:0" + second + "Z", "2 processors", List.of("quiet"), List.of(figure))
                .write(results.resolve(second + ".json"));
    }

    private static Figure figure(String cell, double muster, double pekko) {
        Map<String, List<Double>> rounds = new LinkedHashMap<>();
        rounds.put("muster", List.of(muster));
        rounds.put("pekko", List.of(pekko));
        return new Figure(cell, "thousand/s", rounds);
    }

    private static String width(Document chart, int rectangle) {
        return chart.getElementsByTagName("rect")
                .item(rectangle)
                .getAttributes()
                .getNamedItem("width")
                .getTextContent();
    }
}
