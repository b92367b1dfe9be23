package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class ExpectedRangeTest {
    private static final ClickCounts KILLED = new ClickCounts(5, 1);
    private static final ClickCounts SURVIVOR = new ClickCounts(20, 2);

    @Test
    void every_acknowledged_visit_must_count_even_one_of_the_killed_node() {
        ExpectedRange visits = ExpectedRange.forVisits(100, List.of(KILLED, SURVIVOR));

        assertThat(visits).isEqualTo(new ExpectedRange(125, 128));
    }

    @Test
    void clicks_that_the_killed_node_had_not_replicated_may_be_lost() {
        ExpectedRange clicks = ExpectedRange.forClicks(0, List.of(SURVIVOR), KILLED);

        assertThat(clicks).isEqualTo(new ExpectedRange(20, 28));
    }

    @Test
    void both_bounds_are_inclusive() {
        ExpectedRange expected = new ExpectedRange(125, 128);

        assertThat(expected.findViolation(125)).isEmpty();
        assertThat(expected.findViolation(128)).isEmpty();
    }

    @Test
    void a_count_below_the_range_is_reported_as_lost() {
        assertThat(new ExpectedRange(125, 128).findViolation(124))
                .contains("1 lost: counted 124 but expected at least 125");
    }

    @Test
    void a_count_above_the_range_is_reported_as_too_many() {
        assertThat(new ExpectedRange(125, 128).findViolation(129))
                .contains("1 too many: counted 129 but only 128 were sent");
    }

    @Test
    void an_empty_range_is_rejected() {
        assertThatThrownBy(() -> new ExpectedRange(2, 1)).isInstanceOf(IllegalArgumentException.class);
    }
}
