package dev.muster.testkit.history;

import static dev.muster.testkit.history.Verdicts.assertUnknown;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class ChecksTest {
    @Test
    void each_check_examines_its_own_operations_and_reports_their_count() {
        HistoryBuilder history = new HistoryBuilder()
                .write(1, 2, "a", "x")
                .read(3, 4, "a", "x")
                .add(5, 6, "a", 1)
                .count(7, 8, "a", 1);
        history.put(9, 10, "a", "e").elements(11, 12, "a", "e").seen(new Event.Activated(1, "n", "r", "i", null));
        history.seen(new Event.Delivered(13, "r", "s", 1));

        Report report = Checks.all(history.transcript());

        assertThatCode(report::requireValid).doesNotThrowAnyException();
        assertThat(report.describe()).isEqualTo("""
                        single instance: valid (1 entities)
                        no lost acknowledged write: valid (1 elements; 1 reads of registers)
                        order per sender: valid (1 pairs)
                        counter range: valid (1 reads)
                        set: valid (1 elements)
                        register: valid (1 objects)
                        exclusive locks: not checked, the history has no data for it""");
    }

    @Test
    void a_violation_fails_with_its_evidence() {
        HistoryBuilder history = new HistoryBuilder().add(1, 2, "a", 1).count(7, 8, "a", 9);

        Report report = Checks.all(history.transcript());

        assertThat(report.isValid()).isFalse();
        assertThatThrownBy(report::requireValid)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(
                        "counter range: VIOLATED\n  out of range: #2 a counter-read k (7..8 ns) ok count 9");
    }

    @Test
    void the_first_line_of_a_failure_names_the_violation() {
        HistoryBuilder history =
                new HistoryBuilder().put(1, 2, "a", "e").add(3, 4, "a", 1).count(7, 8, "a", 9);

        Report report = Checks.all(history.transcript());

        assertThatThrownBy(report::requireValid)
                .hasMessageStartingWith("the history does not pass: counter range: out of range: #3 a counter-read k");
    }

    @Test
    void an_inconclusive_check_fails_with_its_reason() {
        HistoryBuilder history = new HistoryBuilder().add(1, 2, "a", 1);

        Report report = Checks.all(history.transcript(), Expectations.eventual());

        assertThatThrownBy(report::requireValid)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("counter range: unknown, no read of counter k");
    }

    @Test
    void a_history_without_a_read_proves_nothing() {
        HistoryBuilder history = new HistoryBuilder()
                .write(1, 2, "a", "x")
                .add(3, 4, "a", 1)
                .put(5, 6, "a", "e")
                .remove(7, 8, "a", "e");

        Report report = Checks.all(history.transcript());

        assertThat(report.describe()).isEqualTo("""
                        single instance: not checked, the history has no data for it
                        no lost acknowledged write: unknown, no read of set s, so its updates cannot be verified
                        order per sender: not checked, the history has no data for it
                        counter range: unknown, no read of counter k, so its updates cannot be verified
                        set: unknown, no read of set s, so its updates cannot be verified
                        register: unknown, no read of register r, so its updates cannot be verified
                        exclusive locks: not checked, the history has no data for it""");
        assertUnknown(Checks.linearizable(history.transcript(), 100)).contains("no read of register r");
    }

    @Test
    void registers_not_expected_to_be_linearizable_are_not_searched() {
        Report report = Checks.all(new HistoryBuilder().transcript(), Expectations.eventual());

        assertThat(report.verdicts()).extracting(Verdict::check).doesNotContain("register");
    }

    @Test
    void long_evidence_is_truncated_and_counted() {
        HistoryBuilder history = new HistoryBuilder();
        for (int i = 1; i <= 25; i++) {
            history.count(i, i, "a", 1);
        }

        Verdict verdict = Checks.counterRange(history.transcript(), Consistency.LINEARIZABLE);

        assertThat(verdict)
                .isInstanceOfSatisfying(
                        Verdict.Violation.class,
                        violation ->
                                assertThat(violation.evidence()).hasSize(11).endsWith("and 15 more"));
    }

    @Test
    void a_violation_takes_precedence_over_an_inconclusive_result() {
        Findings findings = new Findings("check");
        findings.markInconclusive("reason");
        assertThat(findings.toVerdict()).isEqualTo(new Verdict.Unknown("check", "reason"));

        findings.addViolation("evidence");
        assertThat(findings.toVerdict()).isEqualTo(new Verdict.Violation("check", List.of("evidence")));
    }
}
