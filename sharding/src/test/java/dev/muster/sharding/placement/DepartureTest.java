package dev.muster.sharding.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DepartureTest {
    @ParameterizedTest
    @CsvSource({"0, 0", "3, 3", "10, 4", "86, 6", "4096, 256"})
    void shards_go_in_sixteen_groups_at_most(int shards, int group) {
        assertThat(new Departure(shards, 0).next(shards(shards), shard -> false, 0))
                .isEqualTo(shards(group));
    }

    @Test
    void a_group_waits_for_the_last_shard_of_the_one_before() {
        assertThat(new Departure(86, 0).next(shards(81), "0"::equals, Departure.PATIENCE.toNanos() - 1))
                .isEmpty();
    }

    @Test
    void all_go_when_time_is_short() {
        assertThat(new Departure(86, 0).next(shards(81), "80"::equals, Departure.PATIENCE.toNanos()))
                .isEqualTo(shards(80));
    }

    private static List<String> shards(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }
}
