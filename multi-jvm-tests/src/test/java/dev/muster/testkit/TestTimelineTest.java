package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TestTimelineTest {
    private static final long MILLI = 1_000_000;
    /** Close to {@code nanoTime} overflow, where comparing instants directly gives the wrong order. */
    private static final long BEGIN =
            Duration.ofNanos(Long.MAX_VALUE - 5 * MILLI).toNanos();

    @Test
    void output_events_and_actions_are_merged_by_time() {
        TestTimeline timeline = new TestTimeline(BEGIN);
        timeline.addAction(BEGIN + 20 * MILLI, "kill n2");
        timeline.addOutput("n1", BEGIN + 10 * MILLI, "INFO hello");
        timeline.addOutput("n2", BEGIN, "INFO started");
        timeline.addEvent(new ClusterEvent("n1", BEGIN + 1500 * MILLI, "a value"));

        assertThat(timeline.text().lines().skip(1))
                .containsExactly(
                        "    0.000 n2   INFO started",
                        "    0.010 n1   INFO hello",
                        "    0.020 kit  > kill n2",
                        "    1.500 n1   * a value");
    }

    @Test
    void lines_of_one_node_at_one_instant_stay_in_order() {
        TestTimeline timeline = new TestTimeline(BEGIN);
        timeline.addOutput("n1", BEGIN, "first");
        timeline.addOutput("n1", BEGIN, "second");

        assertThat(timeline.text()).containsSubsequence("first", "second");
    }

    @Test
    void overflow_drops_and_counts_the_oldest_output_but_keeps_actions() {
        TestTimeline timeline = new TestTimeline(BEGIN);
        timeline.addAction(BEGIN, "kill n2");
        for (int i = 0; i < TestTimeline.MAX_OUTPUT_LINES + 3; i++) {
            timeline.addOutput("n1", BEGIN + i, "line " + i + ".");
        }

        assertThat(timeline.text())
                .contains("# 3 earlier lines are left out", "kill n2", "line 3.")
                .doesNotContain("line 2.");
    }
}
