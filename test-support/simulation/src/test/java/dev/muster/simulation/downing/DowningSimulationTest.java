package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.lease.Rule;
import dev.muster.simulation.Explorer;
import dev.muster.simulation.Marks;
import dev.muster.simulation.downing.Scenario.Disturbance;
import dev.muster.simulation.exploration.Exploration;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class DowningSimulationTest {
    private static final int SEEDS = 100;
    private static final int MOST_SEEDS = 400;
    private static final int GENTLE_SEEDS = 20;
    private static final int STILLBORN_SEEDS = 20;
    /** Rules that are seldom missed, each with a seed after which it soon is. */
    private static final Map<Rule, Long> RARE =
            Map.of(Rule.LEASE_FROM_SENDING, 206L, Rule.DOWN_STILL_COUNTS, 344L, Rule.SORTED_VICTIMS, 114L);

    private static final int MOST_STATES = 400_000;

    @Test
    void nobody_acts_in_two_places_under_random_faults_and_all_is_well_after_them() {
        Marks marks = DowningSimulation.marks();

        for (long seed = 1; seed <= SEEDS; seed++) {
            DowningSimulation.Run run = DowningSimulation.run(seed);
            assertThat(run.broken()).as("seed %d", seed).isEmpty();
            marks.addAll(run.marks());
        }

        assertThat(marks.missing()).as("what never happened").isEmpty();
    }

    @Test
    @Tag("slow")
    void nobody_is_removed_for_a_short_disturbance_or_for_one_link() {
        for (long seed = 1; seed <= GENTLE_SEEDS; seed++) {
            assertThat(GentleRun.run(seed, EnumSet.noneOf(Rule.class)))
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void members_stay_when_as_many_as_they_are_join_and_end_at_once() {
        for (long seed = 1; seed <= STILLBORN_SEEDS; seed++) {
            assertThat(StillbornRun.run(seed, EnumSet.noneOf(Rule.class)))
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }

    @Test
    void members_end_with_those_who_join_and_end_at_once_where_these_count() {
        assertThat(StillbornRun.run(7, EnumSet.of(Rule.STILLBORN_DO_NOT_COUNT)))
                .hasValueSatisfying(broken -> assertThat(broken).contains("has ended with"));
    }

    /** These two keep members that are well: without them nobody acts in two places. */
    @ParameterizedTest
    @EnumSource(
            value = Rule.class,
            names = {"STABLE_PERIOD", "QUORUM_FOR_THE_DEAD"})
    void a_core_without_one_of_its_rules_removes_members_that_are_well(Rule rule) {
        Set<Rule> off = EnumSet.of(rule);

        long seed = 1;
        while (seed <= GENTLE_SEEDS && GentleRun.run(seed, off).isEmpty()) {
            seed++;
        }

        assertThat(seed).as("seeds until it does").isLessThanOrEqualTo(GENTLE_SEEDS);
    }

    /** Of five, only two are left to confirm that the others are silent. */
    @Test
    void two_silent_members_are_replaced_as_soon_by_three_as_by_four() {
        assertThat(SilentRun.medianSeconds(5, 2, 15)).isLessThan(SilentRun.medianSeconds(6, 2, 15) + 2);
    }

    @Test
    void a_sick_node_takes_nobody_along() {
        DowningSimulation.Sickness sickness = DowningSimulation.sick(1, 20, Duration.ofSeconds(15));

        assertThat(sickness.broken()).isEmpty();
        assertThat(sickness.healthyRemoved()).isZero();
    }

    @ParameterizedTest
    @EnumSource(
            value = Rule.class,
            mode = EnumSource.Mode.EXCLUDE,
            names = {
                "STABLE_PERIOD",
                "QUORUM_FOR_THE_DEAD",
                "STILLBORN_DO_NOT_COUNT",
                "RECORDED_VOTERS",
                "STORE_BREAKS_TIES",
                "ASK_THE_REST",
                "SMALL_CLUSTERS_ASK_ALL"
            })
    void a_core_without_one_of_its_rules_breaks(Rule rule) {
        Set<Rule> off = EnumSet.of(rule);

        long first = RARE.getOrDefault(rule, 1L);
        long seed = first;
        while (seed < first + MOST_SEEDS
                && DowningSimulation.run(seed, off).broken().isEmpty()) {
            seed++;
        }

        assertThat(seed).as("seeds until it breaks").isLessThan(first + MOST_SEEDS);
    }

    /** The others take longer; {@code ./muster sim downing --experiment explore} has all. */
    @ParameterizedTest
    @ValueSource(strings = {"partitions-of-3", "one-way-cuts-of-3"})
    void no_order_of_two_disturbances_of_three_nodes_lets_two_act(String name) {
        Explorer.Result<?> result =
                Exploration.explore(Objects.requireNonNull(Exploration.SCENARIOS.get(name)), MOST_STATES);

        assertThat(result.wrong()).as("after %s", result.schedule()).isEmpty();
        assertThat(result.states()).isBetween(1_000, MOST_STATES - 1);
    }

    @Test
    void no_order_of_a_join_a_leave_and_a_partition_lets_two_act() {
        Scenario scenario = Scenario.of(
                        3,
                        2,
                        Scenario.Links.HALVES,
                        Disturbance.Kind.LINKS,
                        Disturbance.Kind.JOIN,
                        Disturbance.Kind.LEAVE)
                .joinedBy(1);

        Explorer.Result<?> result = Exploration.explore(scenario, MOST_STATES);

        assertThat(result.wrong()).as("after %s", result.schedule()).isEmpty();
        assertThat(result.states()).isBetween(1_000, MOST_STATES - 1);
    }

    @Test
    void an_order_in_which_both_halves_win_is_found_where_they_may() {
        Scenario scenario =
                Scenario.of(4, 1, Scenario.Links.HALVES, Disturbance.Kind.LINKS).without(Rule.ONE_HALF_WINS);

        assertThat(Exploration.explore(scenario, MOST_STATES).wrong()).contains("while it holds a lease");
    }
}
