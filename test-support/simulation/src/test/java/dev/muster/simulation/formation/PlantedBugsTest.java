package dev.muster.simulation.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.rules.FormationRule;
import java.util.EnumSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that the simulation finds a violation when any formation rule that safety or liveness depends on is disabled.
 */
class PlantedBugsTest {
    @ParameterizedTest(name = "without {0} the races break within {1} seeds")
    @Tag("slow")
    @CsvSource({"VOTES, 2", "QUORUM, 20", "PROBATION, 50", "ONE_VOTE, 400", "YOUNG_RUNS, 50"})
    void the_simulation_detects_each_disabled_rule(FormationRule rule, int seeds) {
        long seed = 1;
        while (seed <= seeds && violation(seed, rule) == null) {
            seed++;
        }

        assertThat(seed).as("seed at which a race broke without %s", rule).isLessThanOrEqualTo(seeds);
    }

    private static @Nullable String violation(long seed, FormationRule off) {
        FormationRaceResult result =
                FormationSimulation.run(seed, 0, FormationSimulation.defaultMinChaosNanos(), EnumSet.of(off));
        return result.violation();
    }
}
