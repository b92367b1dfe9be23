package dev.muster.simulation.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.swim.SwimRule;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that the simulation is sensitive: with one SWIM rule disabled, it finds a violation in random runs that pass
 * with all rules enabled.
 */
@Tag("slow")
class PlantedBugsTest {
    private static final int MINUTES = 2;

    @ParameterizedTest(name = "{0}: {2}")
    @CsvSource({
        "REFUTATION,              20, no refutation",
        "SUSPECT_OVERRIDES_ALIVE, 20, equal incarnation accepted",
        "CONFIRMATIONS,           60, suspicion that does not wait for confirmations",
        "VOID_PROBES,             60, late probe not void",
        "LIVE_CLOCK,              80, suspicion that ages while nobody is heard",
        "DISTRUST_STALE_UNREACHABLE, 20, dead learned from hearsay",
        "KEEP_TRANSMIT_COUNTS,    20, counters reset on change",
        "RESHUFFLE,               40, no reshuffle",
        "TOMBSTONES,              20, tombstone dropped early",
        "DISTINGUISH_UIDS,        20, uid ignored",
        "BUDDY,                   20, suspect not told by the ping",
        "NACKS,                   20, helpers silent when the target is",
    })
    void a_disabled_rule_is_detected_within_its_seed_budget_by_runs_that_otherwise_pass(
            SwimRule missing, int seeds, String bug) {
        Set<SwimRule> rules = EnumSet.complementOf(EnumSet.of(missing));
        Optional<String> violation = Optional.empty();

        long seed = 0;
        while (violation.isEmpty() && seed < seeds) {
            seed++;
            violation =
                    RandomSwimRun.run(seed, 0, MINUTES, Optional.empty(), rules).violation();
            assertThat(RandomSwimRun.run(seed, 0, MINUTES, Optional.empty()).violation())
                    .as("the whole machine, seed %d", seed)
                    .isEmpty();
        }

        assertThat(violation).as("%s, %d seeds", bug, seeds).isPresent();
    }
}
