package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.FormationRule;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class StabilitySimulationTest {
    private static final int MAX_SEEDS = 400;

    @Test
    void no_node_stops_without_a_cause_and_the_cluster_serves_again_in_time() {
        requireStable(LongStream.rangeClosed(1, Seeds.share(50)));
    }

    @Test
    @Tag("chaos")
    void the_cluster_is_stable_for_ten_thousand_seeds() {
        requireStable(LongStream.rangeClosed(1, 10_000).parallel());
    }

    /** These seeds stop the cluster in rare ways, such as with a crash before the first vote of a new voter. */
    @ParameterizedTest
    @ValueSource(longs = {596, 603, 1949, 2090, 2360, 6562})
    void the_cluster_is_stable_in_rare_orders_of_events(long seed) {
        requireStable(LongStream.of(seed));
    }

    /** Each rule has a start seed from which a violation is found quickly. */
    @ParameterizedTest
    @CsvSource({
        "IGNORE_STRANGERS, 2, does not serve again",
        "REACH_ALL, 2, a second removal",
        "PATIENT_FOUNDING, 8, dissolved the cluster",
        "RESTART_ANY_SIZE, 9, does not serve again"
    })
    void the_simulation_detects_a_disabled_rule_of_formation(FormationRule rule, long firstSeed, String violation) {
        assertThat(findViolation(firstSeed, Set.of(rule), Set.of())).contains(violation);
    }

    @ParameterizedTest
    @CsvSource({
        "LATE_VOTES_COUNT, 24, neither removed nor cut off",
        "LATE_NODES_WAIT, 98, although it was healthy",
        "LEASELESS_MEMBERS_GO, 15, keeps its shards"
    })
    void the_simulation_detects_a_disabled_rule_of_downing(DowningRule rule, long firstSeed, String violation) {
        assertThat(findViolation(firstSeed, Set.of(), Set.of(rule))).contains(violation);
    }

    private static void requireStable(LongStream seeds) {
        seeds.forEach(
                seed -> assertThat(StabilityRun.run(seed, Set.of(), Set.of()).violation())
                        .as("seed %d", seed)
                        .isEmpty());
    }

    private static String findViolation(
            long firstSeed, Set<FormationRule> offInFormation, Set<DowningRule> offInDowning) {
        return LongStream.range(firstSeed, firstSeed + MAX_SEEDS)
                .mapToObj(seed ->
                        StabilityRun.run(seed, offInFormation, offInDowning).violation())
                .flatMap(Optional::stream)
                .findFirst()
                .orElse("none");
    }
}
