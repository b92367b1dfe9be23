package dev.muster.runtime.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ExpectedResponsesTest {
    private static final int MEGABYTE = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(4 * MEGABYTE);
    private final ExpectedResponses expected = new ExpectedResponses(budget);

    @Test
    void one_large_reply_reserves_nothing() {
        complete(MEGABYTE);

        expected.tryReserve("export", "a");

        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void an_operation_with_large_replies_is_refused_while_their_room_is_taken() {
        complete(MEGABYTE);
        complete(MEGABYTE);
        ExpectedResponses.Reservation first = expected.tryReserve("export", "a");

        assertThat(expected.tryReserve("export", "a")).isNull();
        assertThat(expected.tryReserve("balance", "a")).isNotNull();
        first.release();
        assertThat(expected.tryReserve("export", "a")).isNotNull();
    }

    @Test
    void one_entity_leaves_room_for_the_calls_to_others() {
        complete(MEGABYTE / 8);
        complete(MEGABYTE / 8);

        long accepted = Stream.generate(() -> expected.tryReserve("export", "slow"))
                .takeWhile(call -> call != null)
                .count();

        assertThat(accepted).isPositive();
        assertThat(expected.tryReserve("export", "quiet")).isNotNull();
    }

    @Test
    void a_small_reply_ends_the_reservations() {
        complete(MEGABYTE);
        complete(MEGABYTE);
        complete(100);

        expected.tryReserve("export", "a");

        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void unexpected_replies_beyond_the_ceiling_are_dropped() {
        List<ExpectedResponses.Reservation> burst = Stream.generate(() -> expected.tryReserve("export", "a"))
                .limit(50)
                .toList();

        long kept = burst.stream().filter(call -> call.tryKeepReply(MEGABYTE)).count();

        assertThat(kept).isEqualTo(32);
        burst.forEach(ExpectedResponses.Reservation::release);
        assertThat(budget.usedBytes()).isZero();
    }

    private void complete(int replyBytes) {
        ExpectedResponses.Reservation call = expected.tryReserve("export", "a");
        assertThat(call.tryKeepReply(replyBytes)).isTrue();
        call.release();
    }
}
