package dev.muster.build;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TestSummaryTest {
    private static final Instant BEGIN = Instant.parse("2020-01-01T10:00:00Z");

    @TempDir
    private Path root;

    @Test
    void lists_the_slowest_flaky_and_skipped_tests_with_reasons() throws IOException {
        report("swim/target/surefire-reports", "TEST-a.B.xml", """
                <testcase name="quick" classname="a.B" time="0.004"/>
                <testcase name="slow" classname="a.B" time="1,061.04"><system-out>text</system-out></testcase>
                <testcase name="late" classname="a.B" time="2">
                  <flakyFailure message="&#10;expected: 1&#10; but was: 2" type="x"><stackTrace>at</stackTrace></flakyFailure>
                </testcase>
                """);
        report("store/server/target/failsafe-reports", "TEST-a.CIT.xml", """
                <testcase name="" classname="a.CIT" time="0"><skipped message="there is no nft"/></testcase>
                <testcase name="one" classname="a.DIT" time="0"><skipped type="a.Aborted"><![CDATA[a.Aborted: Assumption failed: no disk
                \tat a.DIT.one(DIT.java:3)]]></skipped></testcase>
                <testcase name="two" classname="a.DIT" time="0"><skipped type="a.Aborted"><![CDATA[a.Aborted:
                no other disk]]></skipped></testcase>
                <testcase name="thrown" classname="a.CIT" time="0.5"><flakyError type="x"/></testcase>
                """);

        assertThat(printed().lines())
                .containsExactly(
                        "The slowest tests:",
                        "  1061.0 s  swim  B.slow",
                        "     2.0 s  swim  B.late",
                        "     0.5 s  store/server  CIT.thrown",
                        "     0.0 s  swim  B.quick",
                        "     0.0 s  store/server  CIT",
                        "     0.0 s  store/server  DIT.one",
                        "     0.0 s  store/server  DIT.two",
                        "Flaky: these tests failed and then passed on a rerun. Fix them:",
                        "  store/server  CIT.thrown: no reason was given",
                        "  swim  B.late: expected: 1 but was: 2",
                        "Skipped, fully or in part: no disk",
                        "  store/server  DIT",
                        "Skipped, fully or in part: no other disk",
                        "  store/server  DIT",
                        "Skipped, fully or in part: there is no nft",
                        "  store/server  CIT",
                        "Tests run: 4, skipped: 3.",
                        "The tests tagged extended did not run. To run them: ./mvnw -B verify -Pall");
    }

    @Test
    void lists_the_classes_that_need_the_most_cpu_time() throws IOException {
        report("swim/target/surefire-reports", "TEST-a.Cheap.xml", "<testcase name='x' classname='a.Cheap'/>");
        new ClassCost(900, 0, 0).write(root.resolve("swim/target/test-costs/a.Cheap"));
        new ClassCost(12_340, 7, 3).write(root.resolve("store/server/target/test-costs/a.Costly"));

        assertThat(printed().lines())
                .startsWith(
                        "The classes that need the most CPU time, with their actor systems and child JVMs:",
                        "    12.3 s    7 systems   3 JVMs  store/server  Costly",
                        "     0.9 s    0 systems   0 JVMs  swim  Cheap");
    }

    @Test
    void reports_of_earlier_builds_do_not_count() throws IOException {
        Path old =
                report("swim/target/surefire-reports", "TEST-a.Gone.xml", "<testcase name='old' classname='a.Gone'/>");
        Files.setLastModifiedTime(old, FileTime.from(BEGIN.minus(Duration.ofSeconds(1))));

        assertThat(printed()).isEmpty();
    }

    @Test
    void shows_the_output_of_a_failed_test_and_of_no_other() throws IOException {
        Path report = report("swim/target/surefire-reports", "TEST-a.B.xml", """
                <testcase name="good" classname="a.B"><system-out>noise</system-out></testcase>
                <testcase name="bad" classname="a.B"><failure/><system-out>the cause</system-out></testcase>
                """);
        Path output = Files.writeString(report.resolveSibling("a.B-output.txt"), "noise\nthe cause");

        assertThat(printed().lines())
                .endsWith("The output of swim  B.bad:", "  the cause", "All output of its class is in " + output)
                .doesNotContain("  noise");
    }

    @Test
    void shows_the_end_of_the_output_of_a_class_whose_jvm_died() throws IOException {
        Path reports = Files.createDirectories(root.resolve("swim/target/surefire-reports"));
        Files.writeString(reports.resolve("a.B-output.txt"), "noise\n".repeat(204) + "the cause");

        assertThat(printed().lines())
                .startsWith("The output of swim  B, which did not finish, without its first 5 lines:")
                .contains("  the cause");
    }

    @Test
    void does_not_call_named_tests_omitted() {
        TestSelection selection = TestSelection.parse("--only=", "--excluded=", "--excluded-integration=slow");

        assertThat(selection.describeOmissions())
                .containsExactly("Apart from the named ones, the tests tagged slow did not run."
                        + " To run them: ./mvnw -B -T1 verify -Pslow");
    }

    @Test
    void error_for_a_truncated_report_names_the_file() throws IOException {
        Path cut = report("swim/target/surefire-reports", "TEST-a.B.xml", "<testcase name='x' ");

        assertThatThrownBy(this::printed).isInstanceOf(IOException.class).hasMessageStartingWith(cut.toString());
    }

    @Test
    void a_skipped_smoke_test_fails_the_check_and_is_named() throws IOException {
        report("kit/target/failsafe-reports", "TEST-a.CIT.xml", """
                <testcase name="ran" classname="a.CIT" time="1"/>
                <testcase name="stalled" classname="a.CIT" time="1"><skipped message="host stalled"/></testcase>
                """);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        boolean isGreen =
                TestSummary.checkSmokeTests(root, BEGIN, new PrintStream(bytes, true, StandardCharsets.UTF_8));

        assertThat(isGreen).isFalse();
        assertThat(bytes.toString(StandardCharsets.UTF_8)).contains("kit  CIT.stalled: host stalled");
    }

    @Test
    void a_build_without_smoke_tests_fails_the_check() throws IOException {
        report("swim/target/surefire-reports", "TEST-a.B.xml", "<testcase name='unit' classname='a.B'/>");

        assertThat(TestSummary.checkSmokeTests(root, BEGIN, System.out)).isFalse();
    }

    @Test
    void a_skipped_unit_test_does_not_fail_the_check() throws IOException {
        report(
                "swim/target/surefire-reports",
                "TEST-a.B.xml",
                "<testcase name='x' classname='a.B'><skipped/></testcase>");
        report("kit/target/failsafe-reports", "TEST-a.CIT.xml", "<testcase name='ran' classname='a.CIT'/>");

        assertThat(TestSummary.checkSmokeTests(root, BEGIN, System.out)).isTrue();
    }

    private Path report(String folder, String name, String cases) throws IOException {
        Path reports = Files.createDirectories(root.resolve(folder));
        return Files.writeString(reports.resolve(name), "<testsuite name='x'>" + cases + "</testsuite>");
    }

    private String printed() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        TestSummary.print(
                root,
                BEGIN,
                new TestSelection("", "extended", "extended"),
                new PrintStream(bytes, true, StandardCharsets.UTF_8));
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
