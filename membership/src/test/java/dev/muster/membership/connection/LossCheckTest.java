package dev.muster.membership.connection;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LossCheckTest {
    private final LossCheck check = new LossCheck();

    @Test
    void a_silent_peer_gets_one_check_however_many_connections_fail() {
        assertThat(check.onConnectionEnded()).isTrue();

        assertThat(check.onConnectionEnded()).isFalse();
        assertThat(check.onConnectionEnded()).isFalse();
    }

    @Test
    void a_check_that_may_have_been_lost_is_repeated_once_when_the_peer_is_heard() {
        check.onConnectionEnded();
        check.onConnectionEnded();

        assertThat(check.onHeard()).isTrue();
        assertThat(check.onHeard()).isFalse();
    }

    @Test
    void a_peer_that_was_heard_is_checked_at_once_after_the_next_reset() {
        check.onConnectionEnded();

        assertThat(check.onHeard()).isFalse();
        assertThat(check.onConnectionEnded()).isTrue();
    }

    @Test
    void only_a_skipped_number_is_a_gap() {
        assertThat(LossCheck.isGap(7, 8, true)).isFalse();
        assertThat(LossCheck.isGap(7, 7, false)).isFalse();
        assertThat(LossCheck.isGap(Integer.MAX_VALUE, Integer.MIN_VALUE, true)).isFalse();
        assertThat(LossCheck.isGap(7, 9, true)).isTrue();
        assertThat(LossCheck.isGap(7, 8, false)).isTrue();
    }
}
