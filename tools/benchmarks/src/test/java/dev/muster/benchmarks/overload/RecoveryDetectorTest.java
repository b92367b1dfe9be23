package dev.muster.benchmarks.overload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecoveryDetectorTest {
    private final RecoveryDetector detector = new RecoveryDetector(10);

    @Test
    void a_few_lucky_calls_are_no_recovery() {
        IntStream.of(3, 4, 5).forEach(detector::recordNormal);
        IntStream.range(20, 40).forEach(detector::recordNormal);

        assertThat(detector.firstRecoveredCall(40)).hasValue(20);
    }

    @Test
    void one_slow_call_in_ten_does_not_delay_the_recovery() {
        IntStream.range(20, 40).filter(call -> call != 25).forEach(detector::recordNormal);

        assertThat(detector.firstRecoveredCall(40)).hasValue(20);
    }

    @Test
    void waits_for_a_whole_window() {
        IntStream.range(20, 29).forEach(detector::recordNormal);

        assertThat(detector.firstRecoveredCall(29)).isEmpty();
    }
}
