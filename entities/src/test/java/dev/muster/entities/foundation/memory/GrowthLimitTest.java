package dev.muster.entities.foundation.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GrowthLimitTest {
    private final GrowthLimit limit = new GrowthLimit();

    @Test
    void a_type_keeps_the_size_that_it_had_when_the_heap_filled() {
        limit.update(0.1, 0, 0, true);

        limit.update(0.7, 0, 500, false);
        limit.update(0.75, 0, 600, false);

        assertThat(limit.bytes()).isEqualTo(500);
    }

    @Test
    void a_collection_of_the_garbage_ends_the_limit() {
        limit.update(0.1, 0, 0, true);
        limit.update(0.9, 0, 500, false);

        limit.update(0.3, 0, 500, false);

        assertThat(limit.bytes()).isEqualTo(GrowthLimit.NONE);
    }

    @Test
    void a_heap_that_the_estimates_explain_may_be_fuller() {
        limit.update(0.1, 0, 0, true);

        limit.update(0.75, 0.4, 500, false);

        assertThat(limit.bytes()).isEqualTo(GrowthLimit.NONE);
    }

    @Test
    void a_type_may_fill_half_of_what_the_application_has_left() {
        limit.update(0.86, 0, 0, true);

        limit.update(0.92, 0, 500, false);
        assertThat(limit.bytes()).isEqualTo(GrowthLimit.NONE);

        limit.update(0.94, 0, 600, false);
        assertThat(limit.bytes()).isEqualTo(600);
    }
}
