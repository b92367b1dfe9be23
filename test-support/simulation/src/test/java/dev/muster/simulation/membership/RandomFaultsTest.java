package dev.muster.simulation.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.muster.faults.FaultPlan;
import dev.muster.faults.plan.Shrinking;
import dev.muster.simulation.CoverageCounters;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RandomFaultsTest {
    private static final long SEEDS = Long.getLong("muster.simulation.seeds", 100);
    private static final long FIRST = Long.getLong("muster.simulation.first", 1);
    private static final int MINUTES = 2;
    private static final int MAX_TRIES = 200;

    @Test
    @Tag("slow")
    void random_faults_violate_no_invariant_and_trigger_every_rare_event() {
        CoverageCounters coverage = CoverageCounters.of(SwimCluster.COVERAGE_EVENTS);
        double nodeHours = 0;
        long mild = 0;

        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            RandomSwimRun.Result result = RandomSwimRun.run(seed, 0, MINUTES, Optional.empty());
            if (result.violation().isPresent()) {
                Shrinking.Result shrunk = RandomSwimRun.minimizeFailingFaultPlan(result, MAX_TRIES);
                fail(
                        "%s%n%s%nthe smallest plan found:%n%s",
                        result.describeReplayParameters(),
                        result.violation().get(),
                        shrunk.plan().print());
            }
            coverage.addAll(result.coverage());
            nodeHours += result.nodeHours();
            mild += result.isMild() ? 1 : 0;
        }

        assertThat(coverage.namesNeverHit())
                .as("never happened in %.0f node-hours", nodeHours)
                .isEmpty();
        assertThat(mild).as("runs in which nobody could be wrongly accused").isBetween(SEEDS / 5, SEEDS / 2);
    }

    @Test
    void a_given_plan_replaces_the_random_one() {
        FaultPlan plan = FaultPlan.parse("10s pause n1 20s\n40s partition n0|n2,n3 30s\n");

        RandomSwimRun.Result result = RandomSwimRun.run(7, 4, 2, Optional.of(plan));

        assertThat(result.violation()).isEmpty();
        assertThat(result.plan()).isEqualTo(plan);
        assertThat(result.isMild()).as("a partition of three is not mild").isFalse();
        assertThat(result.convergenceNanos()).isGreaterThanOrEqualTo(0);
        assertThat(result.detectionNanos()).isBetween(4_000_000_000L, 15_000_000_000L);
    }
}
