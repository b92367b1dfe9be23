package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PageSizeTest {
    @Test
    void pages_of_small_rows_grow_and_pages_of_large_rows_hold_a_mebibyte() {
        PageSize second = PageSize.INITIAL.nextAfter(20, 20 * 100);

        assertThat(second.rows()).isEqualTo(200);
        assertThat(second.nextAfter(200, 200 * 100)
                        .nextAfter(2_000, 2_000 * 100)
                        .rows())
                .isEqualTo(5_000);
        assertThat(second.nextAfter(200, 200 * 64_000).rows()).isEqualTo(16);
        assertThat(second.nextAfter(200, 200L << 23).rows()).isEqualTo(1);
        assertThat(second.nextAfter(0, 0).rows()).isEqualTo(2_000);
    }
}
