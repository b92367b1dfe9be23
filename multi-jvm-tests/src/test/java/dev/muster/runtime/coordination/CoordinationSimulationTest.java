package dev.muster.runtime.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Simulates locks and cells. It is in this module because it needs the test kit's linearizability checker. */
@Tag("extended")
class CoordinationSimulationTest {
    private static final int FEW_SEEDS = Seeds.share(1_000);
    private static final int SEEDS = 10_000;

    @Test
    void locks_are_linearizable_fair_and_never_orphaned() {
        assertThat(firstFailure(seed -> new LockRun(seed, Defect.NONE).run(), FEW_SEEDS))
                .isEmpty();
    }

    @Test
    void cells_are_linearizable() {
        assertThat(firstFailure(seed -> new CellRun(seed, Defect.NONE).run(), FEW_SEEDS))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void locks_pass_a_long_search() {
        assertThat(firstFailure(seed -> new LockRun(seed, Defect.NONE).run(), SEEDS))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void cells_pass_a_long_search() {
        assertThat(firstFailure(seed -> new CellRun(seed, Defect.NONE).run(), SEEDS))
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NONE", "FORMER_OWNER_ANSWERS", "RETRY_IS_A_NEW_WRITER", "WRITE_IGNORES_VERSION"})
    void detects_an_injected_lock_defect(Defect defect) {
        assertThat(firstFailure(seed -> new LockRun(seed, defect).run(), SEEDS)).isNotEmpty();
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "STORE_HAS_NO_FENCE",
                "ANSWER_BEFORE_WRITE",
                "FORMER_OWNER_ANSWERS",
                "RETRY_IS_A_NEW_WRITER",
                "WRITE_IGNORES_VERSION"
            })
    void detects_an_injected_cell_defect(Defect defect) {
        assertThat(firstFailure(seed -> new CellRun(seed, defect).run(), SEEDS)).contains("not linearizable");
    }

    private static String firstFailure(LongConsumer run, int seeds) {
        for (long seed = 0; seed < seeds; seed++) {
            try {
                run.accept(seed);
            } catch (AssertionError broken) {
                return "seed " + seed + ": " + broken.getMessage();
            }
        }
        return "";
    }
}
