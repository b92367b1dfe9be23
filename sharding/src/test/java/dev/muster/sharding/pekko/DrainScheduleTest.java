package dev.muster.sharding.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DrainScheduleTest {
    @ParameterizedTest
    @CsvSource({"0, 0", "3, 3", "10, 4", "86, 6", "4096, 256"})
    void shards_move_in_at_most_sixteen_groups(int shards, int group) {
        assertThat(new DrainSchedule(shards, null, 0).takeNextGroup(shards(shards), shard -> false, 0))
                .isEqualTo(shards(group));
    }

    @Test
    void a_group_starts_only_after_the_previous_group_has_moved() {
        DrainSchedule schedule = new DrainSchedule(86, null, 0);
        schedule.takeNextGroup(shards(86), shard -> false, 0);

        assertThat(schedule.takeNextGroup(shards(81), "0"::equals, DrainSchedule.UNANNOUNCED_PACING.toNanos() - 1))
                .isEmpty();
    }

    @Test
    void all_remaining_shards_move_after_the_pacing_timeout() {
        assertThat(new DrainSchedule(86, null, 0)
                        .takeNextGroup(shards(81), "80"::equals, DrainSchedule.UNANNOUNCED_PACING.toNanos()))
                .isEqualTo(shards(80));
    }

    @Test
    void announced_shards_move_first() {
        assertThat(announced("7", "9").takeNextGroup(shards(10), shard -> false, 0))
                .containsExactly("7", "9");
    }

    @Test
    void other_shards_move_only_if_the_node_does_not_release_them() {
        DrainSchedule schedule = announced("9");
        schedule.takeNextGroup(shards(10), shard -> false, 0);

        assertThat(schedule.takeNextGroup(shards(9), shard -> false, 1)).isEmpty();
        assertThat(schedule.takeNextGroup(
                        shards(9), shard -> false, Duration.ofSeconds(2).toNanos()))
                .isEqualTo(shards(4));
    }

    @Test
    void a_slow_group_of_an_announced_leave_is_followed_by_only_one_more() {
        DrainSchedule schedule = announced();
        List<String> slow = schedule.takeNextGroup(shards(10), shard -> false, 0);

        assertThat(schedule.takeNextGroup(
                        shards(10), slow::contains, Duration.ofSeconds(9).toNanos()))
                .containsExactly("4", "5", "6", "7");
    }

    private static DrainSchedule announced(String... inUse) {
        return new DrainSchedule(10, new DrainSchedule.Announcement(Set.of(inUse), Duration.ofSeconds(2)), 0);
    }

    private static List<String> shards(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }
}
