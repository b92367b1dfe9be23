package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.testkit.StallGuard.Policy;
import dev.muster.testkit.stall.Stall;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

class StallGuardTest {
    @Test
    void without_a_stall_successes_and_failures_pass_through() throws Throwable {
        AssertionError failure = new AssertionError("no");

        assertThat(StallGuard.guard(() -> "done", Optional::empty, Policy.ABORT))
                .isEqualTo("done");
        assertThatThrownBy(() -> StallGuard.guard(() -> fail(failure), Optional::empty, Policy.ABORT))
                .isSameAs(failure);
    }

    @Test
    void success_on_a_stalled_machine_is_aborted() {
        assertThatThrownBy(() -> StallGuard.guard(() -> "done", StallGuardTest::stall, Policy.ABORT))
                .isInstanceOf(TestAbortedException.class)
                .hasMessage("host stalled 3.1 s (n2 (pid 4711)), so that its success is inconclusive");
    }

    @Test
    void a_failure_on_a_stalled_machine_is_aborted_and_kept_as_the_cause() {
        AssertionError failure = new AssertionError("not within 1 s");

        assertThatThrownBy(() -> StallGuard.guard(() -> fail(failure), StallGuardTest::stall, Policy.ABORT))
                .isInstanceOf(TestAbortedException.class)
                .hasMessage("host stalled 3.1 s (n2 (pid 4711)), so that this failure is inconclusive: not within 1 s")
                .hasCause(failure);
    }

    @Test
    void the_fail_policy_keeps_a_failure_during_a_stall_a_failure() {
        AssertionError failure = new AssertionError("not within 1 s");

        assertThatThrownBy(() -> StallGuard.guard(() -> fail(failure), StallGuardTest::stall, Policy.FAIL))
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("host stalled 3.1 s")
                .hasCause(failure);
    }

    @Test
    void the_fail_policy_does_not_accept_a_success_during_a_stall() {
        assertThatThrownBy(() -> StallGuard.guard(() -> "done", StallGuardTest::stall, Policy.FAIL))
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("host stalled 3.1 s");
    }

    @Test
    void an_unknown_policy_is_rejected() {
        assertThatThrownBy(() -> TestRunSpec.parseStallPolicy("retry"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("cluster.on-stall must be abort or fail, was 'retry'");
    }

    private static Optional<Stall> stall() {
        return Optional.of(
                new Stall("n2 (pid 4711)", 0, Duration.ofMillis(3_141).toNanos()));
    }

    private static String fail(AssertionError failure) {
        throw failure;
    }
}
