package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.docs.TestSources.TestMethod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the table of guarantees in CONTRIBUTING.md with the tests and their tags. */
@Tag("extended")
class GuaranteesTest {
    @Test
    void each_guarantee_is_tested_where_the_table_says() {
        TestSources sources = new TestSources(Checkout.files("", ".java").stream()
                .filter(file -> Checkout.ROOT.relativize(file).toString().matches(".*src.(browser-)?test.*"))
                .toList());
        List<MarkdownPage.Table> tables =
                MarkdownPage.read(Path.of("CONTRIBUTING.md")).tables("Guarantee");

        assertThat(tables).hasSize(1);
        assertThat(tables.get(0).rows().stream().flatMap(row -> findProblems(row, sources).stream()))
                .isEmpty();
    }

    @Test
    void finds_tests_that_are_missing_or_do_not_run_where_they_are_listed(@TempDir Path directory) throws IOException {
        TestSources sources = new TestSources(List.of(
                Files.writeString(directory.resolve("Contract.java"), """
                        abstract class Contract {
                            @Test void stores() {}
                            @Test @Disabled void fences() {}
                            @Test @Tag("slow") void survives_a_kill() {}
                        }"""),
                Files.writeString(directory.resolve("FastTest.java"), "class FastTest extends Contract {}"),
                Files.writeString(
                        directory.resolve("SlowTest.java"), "@Tag(\"slow\") class SlowTest extends Contract {}")));
        List<String> row = List.of(
                "Durability",
                "`FastTest`, `FastTest#stores`, `FastTest#*kill`, `FastTest#fences`, `SlowTest`, `GoneTest`",
                "`SlowTest`, `FastTest#stores`");

        assertThat(findProblems(row, sources))
                .containsExactly(
                        "FastTest#*kill does not run in verify -Pall",
                        "FastTest#fences does not run in verify -Pall",
                        "SlowTest does not run in verify -Pall",
                        "GoneTest does not run in verify -Pall",
                        "FastTest#stores does not run in .ci/full");
    }

    @Test
    void finds_a_guarantee_without_a_test_in_verify() {
        assertThat(findProblems(List.of("Durability", "Simulations", ""), new TestSources(List.of())))
                .containsExactly("Durability has no test in verify -Pall");
    }

    private static List<String> findProblems(List<String> row, TestSources sources) {
        List<String> problems = new ArrayList<>();
        List<String> inVerify = MarkdownPage.codeSpans(row.get(1));
        if (inVerify.isEmpty()) {
            problems.add(row.get(0) + " has no test in verify -Pall");
        }
        for (String entry : inVerify) {
            if (select(entry, sources).stream().allMatch(TestMethod::isSlowOrChaos)) {
                problems.add(entry + " does not run in verify -Pall");
            }
        }
        String fullScript = Checkout.read(Checkout.ROOT.resolve(".ci/full"));
        for (String entry : MarkdownPage.codeSpans(row.get(2))) {
            boolean hasOwnStage = fullScript.contains("long_run " + entry);
            if (select(entry, sources).stream().noneMatch(test -> hasOwnStage || test.isSlowOrChaos())) {
                problems.add(entry + " does not run in .ci/full");
            }
        }
        return problems;
    }

    /** Returns the tests that {@code Class} or {@code Class#pattern} selects, where a star matches any text. */
    private static List<TestMethod> select(String entry, TestSources sources) {
        String[] parts = entry.split("#", 2);
        String pattern = parts.length == 1 ? ".*" : parts[1].replace("*", ".*");
        return sources.testsOf(parts[0]).stream()
                .filter(test -> test.name().matches(pattern))
                .toList();
    }
}
