package dev.muster.entities.foundation.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EntityLimitTest {
    private static final long SECOND = 1_000_000_000;

    private final EntityLimit limit = new EntityLimit(1_000_000, 0);

    @Test
    void each_collection_that_leaves_the_heap_full_cuts_the_limit_once() {
        limit.update(0, 200_000, 0.95, 0.9);
        assertThat(limit.evictionBytes()).isEqualTo(150_000);

        limit.update(SECOND, 150_000, 0.95, 0.9);
        assertThat(limit.evictionBytes()).isEqualTo(153_000);
    }

    @Test
    void garbage_alone_cuts_nothing() {
        limit.update(0, 200_000, 0.99, 0.3);

        assertThat(limit.evictionBytes()).isEqualTo(400_000);
    }

    @Test
    void the_limit_returns_when_the_heap_has_room_again() {
        limit.update(0, 0, 0.95, 0.9);

        limit.update(SECOND, 0, 0.4, 0.9);

        assertThat(limit.refusalBytes()).isEqualTo(600_000);
    }
}
