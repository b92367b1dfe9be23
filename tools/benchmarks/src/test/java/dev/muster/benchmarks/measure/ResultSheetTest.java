package dev.muster.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResultSheetTest {
    private static final BenchRun EMPTY =
            new BenchRun("local --quick", "2026-12-18T16:00:00Z", "2 processors", List.of(), List.of());

    @TempDir
    private Path folder;

    @Test
    void the_table_has_a_line_for_each_figure_with_subjects_in_the_order_of_the_columns() {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        try (ResultSheet sheet = new ResultSheet(EMPTY, folder.resolve("local.json"))) {
            sheet.addNote("a circumstance");
            sheet.setColumnOrder(List.of("muster", "typed"));
            sheet.add("tell", "thousand/s", "typed", 200);
            sheet.add("tell", "thousand/s", "muster", 600);
            sheet.add("ask", "CPU ns", "muster", 0);
            sheet.add("ask", "CPU ns", "typed", 0);

            sheet.print(new PrintStream(printed, true, StandardCharsets.UTF_8));
        }

        assertThat(printed.toString(StandardCharsets.UTF_8).lines())
                .containsExactly(
                        "a circumstance",
                        "local  tell  thousand/s  muster 600  typed 200  muster/typed 3.00",
                        "local  ask   CPU ns      muster 0    typed 0    muster/typed -");
    }

    @Test
    void an_interrupted_run_keeps_its_completed_rounds() throws IOException {
        Path file = folder.resolve("runs").resolve("local.json");
        ResultSheet sheet = new ResultSheet(EMPTY, file);
        sheet.add("tell", "CPU ns", "muster", 1.5);
        sheet.add("tell", "CPU ns", "muster", Double.POSITIVE_INFINITY);

        sheet.reportProgress("round 2");
        sheet.add("tell", "CPU ns", "muster", 3);

        assertThat(BenchRun.read(file))
                .isEqualTo(new BenchRun(
                        "local --quick",
                        "2026-12-18T16:00:00Z",
                        "2 processors",
                        List.of(),
                        List.of(new Figure(
                                "tell", "CPU ns", Map.of("muster", List.of(1.5, Double.POSITIVE_INFINITY))))));
    }
}
