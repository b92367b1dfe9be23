package dev.muster.simulation.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultPlan;
import dev.muster.membership.rules.FormationRule;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FormationSimulationTest {
    /** Set {@code -Dmuster.simulation.formation.seeds=n} to run more seeds. */
    private static final long SEEDS = Long.getLong("muster.simulation.formation.seeds", 300);

    @Test
    @Tag("slow")
    void hundreds_of_startup_races_each_end_in_one_cluster_and_never_have_two() {
        long formed = 0;
        long dissolved = 0;
        long slowestNanos = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            FormationRaceResult result = FormationSimulation.run(seed);
            assertThat(result.violation()).as("seed %d", seed).isNull();
            formed += result.clustersFormed();
            dissolved += result.dissolutions();
            slowestNanos = Math.max(slowestNanos, result.settledNanos());
        }

        assertThat(formed).as("races that had to begin again").isGreaterThan(SEEDS);
        assertThat(dissolved).as("clusters that were dissolved").isPositive();
        assertThat(slowestNanos).isLessThan(FormationSimulation.SETTLE_TIMEOUT_NANOS);
    }

    @Test
    void faults_from_a_plan_replace_those_of_the_seed() {
        FaultPlan plan =
                FaultPlan.parse("2s crash n1 3s\n4s partition n1,n2|n3 5s\n9s restart n2\n1s loss 0.2 all 10s\n");

        FormationRaceResult result = FormationSimulation.run(3, 3, plan);

        assertThat(result.violation()).isNull();
        assertThat(result).isNotEqualTo(FormationSimulation.run(3, 3, FaultPlan.EMPTY));
    }

    @Test
    void a_restarted_single_seed_forms_a_second_cluster_only_if_it_does_not_listen() {
        List<Long> seeds =
                LongStream.rangeClosed(1, 10).mapToObj(index -> 5 * index).toList();

        assertThat(seeds)
                .allSatisfy(seed ->
                        assertThat(FormationSimulation.run(seed).violation()).isNull());
        assertThat(seeds)
                .anySatisfy(seed -> assertThat(violationWithoutListening(seed)).contains("two clusters"));
    }

    @Test
    void seeds_that_all_restart_find_a_member_that_was_briefly_cut_off() {
        assertThat(FormationSimulation.run(4948).violation()).isNull();
        assertThat(violationWithoutListening(4948)).contains("two clusters");
    }

    private static String violationWithoutListening(long seed) {
        return FormationSimulation.run(
                        seed, 0, FormationSimulation.defaultMinChaosNanos(), Set.of(FormationRule.LISTEN_FIRST))
                .violation();
    }

    @Test
    void a_seed_replays_a_race() {
        assertThat(FormationSimulation.run(7)).isEqualTo(FormationSimulation.run(7));
    }
}
