package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BatchControlTest {
    private boolean isStale;
    private final BatchControl control = new BatchControl(() -> false, () -> isStale, BatchControl.FIRST_TIME_LIMIT);

    @Test
    void a_stale_batch_handles_only_its_first_event() {
        isStale = true;

        assertThat(control.tryAdvanceTo(0)).isTrue();
        assertThat(control.tryAdvanceTo(1)).isFalse();
    }

    @Test
    void a_stale_batch_may_repeat_the_events_of_a_transaction_that_was_rolled_back() {
        assertThat(control.tryAdvanceTo(2)).isTrue();

        isStale = true;

        assertThat(control.tryAdvanceTo(1)).isTrue();
        assertThat(control.tryAdvanceTo(3)).isFalse();
    }
}
