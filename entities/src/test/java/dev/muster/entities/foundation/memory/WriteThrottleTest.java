package dev.muster.entities.foundation.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class WriteThrottleTest {
    private static final int LIMIT = 1_000_000;

    private final EntityMemory memory = new EntityMemory(32L * LIMIT);
    private final WriteThrottle documents = memory.open(bytes -> {}, true).writes();
    private final WriteThrottle orders = memory.open(bytes -> {}, true).writes();

    @Test
    void a_bulk_update_does_not_pause_a_type_that_writes_little() {
        documents.onWriteChanged(0, 2 * LIMIT);
        orders.onWriteChanged(0, LIMIT / 100);

        assertThat(documents.isExceeded()).isTrue();
        assertThat(orders.isExceeded()).isFalse();
    }

    @Test
    void types_that_exceed_the_limit_together_are_both_paused() {
        documents.onWriteChanged(0, LIMIT * 2 / 3);
        orders.onWriteChanged(0, LIMIT * 2 / 3);

        assertThat(documents.isExceeded()).isTrue();
        assertThat(orders.isExceeded()).isTrue();
    }

    @Test
    void a_type_resumes_when_its_own_writes_end_although_those_of_another_go_on() {
        documents.onWriteChanged(0, 2 * LIMIT);
        orders.onWriteChanged(0, LIMIT / 2);
        AtomicBoolean isResumed = new AtomicBoolean();
        orders.pause(() -> isResumed.set(true));
        assertThat(isResumed).isFalse();

        orders.onWriteChanged(LIMIT / 2, 0);

        assertThat(isResumed).isTrue();
    }
}
