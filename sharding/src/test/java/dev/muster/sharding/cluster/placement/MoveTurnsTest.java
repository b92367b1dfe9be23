package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MoveTurnsTest {
    private final MoveTurns turns = new MoveTurns(HandOffDeadlines.DEFAULT);

    @Test
    void all_types_move_from_the_same_host() {
        assertThat(turns.take("Cart", Set.of("b"), false, 0)).contains("b");
        assertThat(turns.take("Order", Set.of("a", "b"), false, 0)).contains("b");
    }

    @Test
    void the_next_host_waits_until_the_moves_of_all_types_have_ended() {
        turns.take("Cart", Set.of("a"), false, 0);
        assertThat(turns.take("Order", Set.of("b"), false, 1)).isEmpty();

        turns.take("Cart", Set.of(), false, 2);

        assertThat(turns.take("Order", Set.of("b"), false, 3)).contains("b");
    }

    @Test
    void a_stuck_shard_does_not_hold_up_the_other_hosts() {
        turns.take("Cart", Set.of("a", "b"), false, 0);

        assertThat(turns.take(
                        "Cart",
                        Set.of("b"),
                        true,
                        HandOffDeadlines.DEFAULT.siblings().toNanos()))
                .contains("b");
    }

    @Test
    void a_host_whose_shards_stay_due_passes_its_turn_on() {
        long limitNanos = HandOffDeadlines.DEFAULT.senders().toNanos();
        turns.take("Cart", Set.of("a", "b"), false, 0);

        assertThat(turns.take("Cart", Set.of("a", "b"), false, limitNanos - 1)).contains("a");
        assertThat(turns.take("Cart", Set.of("a", "b"), false, limitNanos)).contains("b");
    }
}
