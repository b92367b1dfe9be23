package dev.muster.membership.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ClusterIdsTest {
    private final SplittableRandom random = new SplittableRandom(1);

    @Test
    void a_cluster_formed_one_second_earlier_is_older_regardless_of_the_random_bits() {
        for (long second : new long[] {0, 1_700_000_000, 0xFFFF_FFFEL}) {
            for (int draw = 0; draw < 1_000; draw++) {
                long first = ClusterIds.generate(second, random);
                long next = ClusterIds.generate(second + 1, random);

                assertThat(ClusterIds.isOlder(first, next)).isTrue();
                assertThat(ClusterIds.isOlder(next, first)).isFalse();
            }
        }
    }

    @Test
    void a_clock_before_1970_or_after_2106_still_gives_an_id() {
        assertThat(ClusterIds.generate(-5, random) >>> 20).isEqualTo(0xFFF_0000_0000L);
        assertThat(ClusterIds.generate(Long.MAX_VALUE, random) >>> 20).isEqualTo(0xFFF_FFFF_FFFFL);
    }

    @Test
    void a_fully_random_legacy_id_is_older_except_in_one_of_4096_cases() {
        long now = ClusterIds.generate(1_700_000_000, random);
        int younger = 0;
        for (int draw = 0; draw < 40_960; draw++) {
            younger += ClusterIds.isOlder(random.nextLong(), now) ? 0 : 1;
        }

        assertThat(younger).isLessThan(40);
    }
}
