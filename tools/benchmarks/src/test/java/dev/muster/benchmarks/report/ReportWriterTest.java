package dev.muster.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.benchmarks.measure.BenchRun;
import dev.muster.benchmarks.measure.Figure;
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

class ReportWriterTest {
    @TempDir
    private Path folder;

    private Path page;
    private Path results;

    @BeforeEach
    void writePage() throws IOException {
        page = folder.resolve("results.md");
        results = folder.resolve("results");
        Files.writeString(page, "# Benchmarks\n\nBy hand.\n\n" + ReportWriter.GENERATED_MARKER + "\n\nold figures\n");
    }

    @Test
    void charts_the_useful_replies_of_all_loads_on_one_scale() throws IOException {
        run(
                "overload",
                1,
                new Figure("1 entity", "capacity, replies/s", Map.of("muster", List.of(1000.0))),
                new Figure("1 entity, 0.5 x capacity", "useful replies/s", Map.of("muster", List.of(50.0))),
                new Figure("1 entity, 1 x capacity", "useful replies/s", Map.of("muster", List.of(100.0))),
                new Figure("1 entity, 10 x capacity", "useful replies/s", Map.of("muster", List.of(0.0))));

        ReportWriter.write(results, page);

        assertThat(Files.readString(folder.resolve("charts/overload.svg")))
                .contains(">1 entity: useful replies/s<", ">10 x capacity<", "points=\"60,160 240,70 420,250\"");
    }

    @Test
    void replaces_the_old_results_and_keeps_the_introduction() throws IOException {
        run("local --quick", 1, figure("tell", 100, 50));
        run("local --modes tell", 2, figure("tell", 600, 200));
        run("balance", 3, figure("ring", 1, 1));

        ReportWriter.write(results, page);

        assertThat(Files.readString(page)).isEqualTo("""
                # Benchmarks

                By hand.

                %s

                Each cell shows the median, the lowest and highest round in brackets, and the ratio of the first subject to this one in
                parentheses.

                ### balance

                Machine: 2 processors.

                | | | muster | pekko |
                |---|---|---|---|
                | ring | thousand/s | 1 | 1 (1.00) |

                ![balance](charts/balance.svg)

                `./muster bench balance`, 2026-12-18T16:00:03Z
                - quiet

                ### local

                Machine: 2 processors.

                | | | muster | pekko |
                |---|---|---|---|
                | tell | thousand/s | 600 | 200 (3.00) |

                ![local](charts/local.svg)

                `./muster bench local --modes tell`, 2026-12-18T16:00:02Z
                - quiet
                """.formatted(ReportWriter.GENERATED_MARKER));
    }

    @Test
    void puts_the_base_of_the_ratios_first_although_an_earlier_row_lacks_it() throws IOException {
        run("local", 1, new Figure("alone", "ms", Map.of("pekko", List.of(1.0))), figure("tell", 600, 200));

        ReportWriter.write(results, page);

        assertThat(Files.readString(page)).contains("| | | muster | pekko |", "| 600 | 200 (3.00) |");
    }

    @Test
    void omits_runs_that_compare_with_another_checkout() throws IOException {
        run("local", 1, figure("tell", 600, 200));
        run("local --before ../old", 2, figure("tell", 777, 700));

        ReportWriter.write(results, page);

        assertThat(Files.readString(page)).contains("600").doesNotContain("777", "../old");
    }

    @Test
    void keeps_a_case_without_a_new_run() throws IOException {
        run("balance", 1, figure("ring", 1, 1));
        run("local", 2, figure("tell", 600, 200));
        ReportWriter.write(results, page);
        String before = Files.readString(page);
        Files.delete(results.resolve("1.json"));

        ReportWriter.write(results, page);
        assertThat(Files.readString(page)).isEqualTo(before);
    }

    @Test
    void keeps_a_case_from_another_machine_under_the_name_of_that_machine() throws IOException {
        run("balance", 1, figure("ring", 1, 1));
        ReportWriter.write(results, page);
        String before = Files.readString(page);
        Files.delete(results.resolve("1.json"));
        new BenchRun("local", "2026-12-19T16:00:00Z", "64 processors", List.of(), List.of(figure("tell", 1, 1)))
                .write(results.resolve("local.json"));

        ReportWriter.write(results, page);

        assertThat(Files.readString(page))
                .startsWith(before)
                .contains("### balance\n\nMachine: 2 processors.", "### local\n\nMachine: 64 processors.");
    }

    @Test
    void a_chart_has_a_bar_for_each_subject_and_the_longest_has_the_whole_width() throws Exception {
        run("local", 1, figure("a < b & c", 600, 200));

        ReportWriter.write(results, page);

        Document chart = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(folder.resolve("charts").resolve("local.svg").toFile());
        assertThat(chart.getElementsByTagName("text").item(0).getTextContent()).isEqualTo("a < b & c: thousand/s");
        assertThat(width(chart, 1)).isEqualTo("300.0");
        assertThat(width(chart, 2)).isEqualTo("100.0");
    }

    @Test
    void rejects_runs_from_different_machines() throws IOException {
        run("local", 1, figure("tell", 1, 1));
        new BenchRun("remote", "2026-12-18T16:00:00Z", "64 processors", List.of(), List.of(figure("tell", 1, 1)))
                .write(results.resolve("remote.json"));

        assertThatThrownBy(() -> ReportWriter.write(results, page))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("2 processors, 64 processors");
        assertThat(Files.readString(page)).endsWith("old figures\n");
    }

    @Test
    void fails_when_there_are_no_runs() {
        assertThatThrownBy(() -> ReportWriter.write(results, page))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("run ./muster bench all first");
    }

    private void run(String command, int second, Figure... figures) throws IOException {
        new BenchRun(command, "2026-12-18T16:00:0" + second + "Z", "2 processors", List.of("quiet"), List.of(figures))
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
