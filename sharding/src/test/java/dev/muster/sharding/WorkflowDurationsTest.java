package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.Scripted.Harness;
import dev.muster.sharding.Scripted.Note;
import dev.muster.sharding.Scripted.Service;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every duration that a workflow accepts has a defined meaning, even an extreme one. */
@Tag("extended")
class WorkflowDurationsTest {
    private final Service bank = new Service();

    static List<Duration> endlessDurations() {
        return List.of(Duration.ofMillis(Long.MAX_VALUE), ChronoUnit.FOREVER.getDuration());
    }

    @ParameterizedTest
    @MethodSource("endlessDurations")
    void an_endless_deadline_pause_or_retention_means_never(Duration endless) {
        Harness flow = new Harness(w -> {
            w.waitFor("note", Note.class).within(endless);
            w.step("rest", plan -> w.pause(endless));
            w.forgetAfter(endless);
        });

        flow.kit.advance(Duration.ofDays(36_500));
        assertThat(flow.position()).isEqualTo("WAITING note");
        flow.kit.ask(new Note(""));
        flow.kit.advance(Duration.ofDays(36_500));
        assertThat(flow.position()).isEqualTo("WAITING rest");
        flow.kit.ask(Scripted.skip("rest"));
        flow.kit.advance(Duration.ofDays(36_500));
        assertThat(flow.position()).isEqualTo("DONE");
    }

    @ParameterizedTest
    @MethodSource("endlessDurations")
    void an_endless_retry_pause_leaves_further_attempts_to_the_operator(Duration endless) {
        Harness flow = new Harness(w -> w.calling("charge", bank).retry(1, endless));

        for (int attempt = 1; attempt <= 3; attempt++) {
            bank.last().completeExceptionally(new IOException("down"));
            flow.advanceHours(1000);

            assertThat(flow.position()).isEqualTo("STUCK charge");
            assertThat(bank.keys).hasSize(attempt);
            flow.kit.ask(Scripted.retry());
        }
    }

    @Test
    void a_pause_of_zero_or_less_ends_at_once() {
        Harness flow = new Harness(w -> {
            w.step("zero", plan -> w.pause(Duration.ZERO));
            w.step("negative", plan -> w.pause(Duration.ofSeconds(Long.MIN_VALUE)));
        });

        assertThat(flow.position()).isEqualTo("DONE");
    }
}
