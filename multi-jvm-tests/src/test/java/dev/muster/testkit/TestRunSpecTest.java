package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TestRunSpecTest {
    private static final Duration DURATION = Duration.ofSeconds(20);

    @Test
    void a_generated_plan_has_a_long_fault_and_uses_its_own_seed_if_possible() {
        List<String> names = List.of("n1", "n2", "n3");
        Set<FaultKind> kinds = Set.of(FaultKind.CUT);

        for (long seed = 0; seed < 100; seed++) {
            FaultPlan ofSeed = FaultPlan.random(seed, names, DURATION.toNanos(), kinds);
            FaultPlan drawn = TestRunSpec.generatePlan(seed, names, DURATION, kinds);

            assertThat(hasLongFault(drawn)).as("seed %d", seed).isTrue();
            assertThat(!hasLongFault(ofSeed) || drawn.equals(ofSeed))
                    .as("seed %d", seed)
                    .isTrue();
        }
    }

    @Test
    void a_plan_of_instant_faults_is_never_empty() {
        for (long seed = 0; seed < 20; seed++) {
            assertThat(TestRunSpec.generatePlan(seed, List.of("n1", "n2"), DURATION, Set.of(FaultKind.RESET))
                            .faults())
                    .isNotEmpty();
        }
    }

    private static boolean hasLongFault(FaultPlan plan) {
        return plan.faults().stream()
                .anyMatch(
                        fault -> fault.durationNanos() >= Duration.ofSeconds(5).toNanos());
    }

    @Test
    void rejects_fault_kinds_that_need_more_nodes() {
        assertThatThrownBy(
                        () -> TestRunSpec.generatePlan(1, List.of("n1", "n2", "n3"), DURATION, Set.of(FaultKind.RING)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("faults of @ClusterProperty must include one for 3 nodes, were [RING]");
    }
}
