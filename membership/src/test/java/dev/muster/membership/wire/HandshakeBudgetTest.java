package dev.muster.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HandshakeBudgetTest {
    private static final long MILLISECOND = 1_000_000;

    private final HandshakeBudget<Integer> budget = new HandshakeBudget<>();

    @Test
    void a_peer_gets_its_first_handshake_at_once_and_then_one_per_second() {
        assertThat(IntStream.range(0, 2_500).filter(millis -> budget.tryRepeat(millis * MILLISECOND, 0)))
                .containsExactly(0, 1_000, 2_000);
    }

    @Test
    void all_peers_share_eight_handshakes_per_second() {
        assertThat(IntStream.range(0, 3_000).filter(millis -> budget.tryRepeat(millis * MILLISECOND, millis % 61)))
                .hasSize(24);
    }
}
