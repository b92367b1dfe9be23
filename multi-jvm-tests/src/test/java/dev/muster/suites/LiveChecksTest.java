package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.suites.LiveRecording.Entry;
import dev.muster.suites.LiveRecording.Kind;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shows that the checks of {@link LiveUpdatesIT} can fail. */
class LiveChecksTest {
    private static final List<Entry> ACKNOWLEDGED = entries("a/1 a/2 a/3");

    @ParameterizedTest
    @ValueSource(strings = {"1 2 1 3", "1 2"})
    void rejects_a_watch_that_goes_back_or_ends_early(String watched) {
        assertThatThrownBy(() -> LiveChecks.requireWatchEndsOn("n1", entries(watched), 3))
                .isInstanceOf(AssertionError.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a/1 a/2", "a/1 a/1 a/3", "a/1 a/3 a/2", "a/1 gap a/3", "a/1 a/2 b/1"})
    void rejects_missing_repeated_and_reordered_events(String followed) {
        assertThatThrownBy(() -> LiveChecks.requireEachEventOnce("n1", entries(followed), ACKNOWLEDGED, 3))
                .isInstanceOf(AssertionError.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a/1 a/3", "gap a/1 a/3 gap", "a/2 a/3", "a/1 a/2", "a/1 a/2 gap a/2 a/3"})
    void rejects_a_repeated_message_and_a_loss_without_a_gap_in_its_place(String received) {
        assertThatThrownBy(() -> LiveChecks.requireLossesSignaled("n1", entries(received), ACKNOWLEDGED))
                .isInstanceOf(AssertionError.class);
    }

    @Test
    void counts_the_losses_that_a_gap_signals() {
        assertThat(LiveChecks.requireLossesSignaled("n1", entries("a/1 gap a/3"), ACKNOWLEDGED))
                .isEqualTo(1);
    }

    private static List<Entry> entries(String text) {
        return Arrays.stream(text.split(" "))
                .map(value -> new Entry(value.equals("gap") ? Kind.GAP : Kind.VALUE, value, "", 0))
                .toList();
    }
}
