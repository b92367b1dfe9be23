package dev.muster.entities.foundation.memory;

import static dev.muster.entities.foundation.memory.MemoryUse.BODIES;
import static dev.muster.entities.foundation.memory.MemoryUse.QUEUED;
import static dev.muster.entities.foundation.memory.MemoryUse.REPLAY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.ConfigFactory;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    private final MemoryBudget budget = new MemoryBudget(8000);

    @Test
    void one_holder_gets_three_eighths() {
        assertThat(fill(QUEUED)).isEqualTo(3000);
    }

    @Test
    void a_newcomer_finds_room_beside_greedy_holders() {
        for (int holder = 0; holder < 8; holder++) {
            fill(QUEUED);
        }

        assertThat(budget.hasRoom(QUEUED, 10, 0)).isTrue();
    }

    @Test
    void one_use_leaves_a_quarter_to_the_others() {
        while (budget.tryCharge(QUEUED, 10, 0)) {
            assertThat(budget.usedBytes()).isLessThanOrEqualTo(6000);
        }

        assertThat(budget.room(BODIES)).isEqualTo(1500);
    }

    @Test
    void an_empty_use_accepts_one_charge_of_any_size() {
        budget.charge(QUEUED, 20_000);

        assertThat(budget.tryCharge(REPLAY, 50_000, 0)).isTrue();
        assertThat(budget.tryCharge(REPLAY, 1, 0)).isFalse();
    }

    @Test
    void a_use_keeps_some_room_while_another_has_overdrawn_the_budget() {
        budget.charge(QUEUED, 20_000);

        assertThat(budget.room(BODIES)).isEqualTo(250);
    }

    @Test
    void a_release_makes_room_again() {
        long held = fill(QUEUED);

        budget.release(QUEUED, held);

        assertThat(budget.usedBytes()).isZero();
        assertThat(fill(QUEUED)).isEqualTo(held);
    }

    @Test
    void the_default_is_a_quarter_of_the_heap() {
        assertThat(MemoryBudget.fromConfig(ConfigFactory.defaultReference()).limitBytes())
                .isEqualTo(Runtime.getRuntime().maxMemory() / 4);
    }

    @Test
    void a_size_without_a_unit_is_reported_as_too_small() {
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> MemoryBudget.fromConfig(ConfigFactory.parseMap(Map.of("muster.memory-budget", "512"))))
                .withMessageContainingAll("muster.memory-budget", "512 bytes");
    }

    private long fill(MemoryUse use) {
        long held = 0;
        while (budget.tryCharge(use, 10, held)) {
            held += 10;
        }
        return held;
    }
}
