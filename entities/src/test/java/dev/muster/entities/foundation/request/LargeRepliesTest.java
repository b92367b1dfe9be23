package dev.muster.entities.foundation.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LargeRepliesTest {
    private static final int BYTES = 2 << 20;

    @Test
    void replies_beyond_their_share_wait_for_their_turn() {
        MemoryBudget budget = new MemoryBudget(32L * BYTES);
        LargeReplies replies = new LargeReplies(budget, Runnable::run);
        List<String> started = new ArrayList<>();
        List.of("a", "b", "c", "d").forEach(name -> replies.decodeInTurn(BYTES, () -> started.add(name)));
        assertThat(started).containsExactly("a", "b");

        replies.onDecoded(BYTES);

        assertThat(started).containsExactly("a", "b", "c");
        assertThat(budget.usedBytes()).isEqualTo(3L * BYTES);
    }
}
