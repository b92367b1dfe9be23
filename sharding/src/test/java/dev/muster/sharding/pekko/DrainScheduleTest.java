package dev.muster.sharding.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DrainScheduleTest {
    @ParameterizedTest
    @CsvSource({"0, 0", "3, 3", "10, 4", "86, 6", "4096, 256"})
    void shards_move_in_at_most_sixteen_groups(int shards, int group) {
        assertThat(new DrainSchedule(shards, 0).nextGroup(shards(shards), shard -> false, 0))
                .isEqualTo(shards(group));
    }

    @Test
    void a_group_starts_only_after_the_previous_group_has_moved() {
        assertThat(new DrainSchedule(86, 0)
                        .nextGroup(shards(81), "0"::equals, DrainSchedule.PACING_TIMEOUT.toNanos() - 1))
                .isEmpty();
    }

    @Test
    void all_remaining_shards_move_after_the_pacing_timeout() {
        assertThat(new DrainSchedule(86, 0).nextGroup(shards(81), "80"::equals, DrainSchedule.PACING_TIMEOUT.toNanos()))
                .isEqualTo(shards(80));
    }

    private static List<String> shards(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }
}
