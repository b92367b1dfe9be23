package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.rules.DowningRule;
import dev.muster.simulation.CoverageCounters;
import dev.muster.simulation.Explorer;
import dev.muster.simulation.downing.ExplorationScenario.Disturbance;
import dev.muster.simulation.exploration.Exploration;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class DowningSimulationTest {
    private static final int SEEDS = 100;
    private static final int MAX_SEEDS = 400;
    private static final int GENTLE_SEEDS = 20;
    private static final int STILLBORN_SEEDS = 20;
    /** Rules whose absence rarely causes a violation, each with a start seed from which one is found quickly. */
    private static final Map<DowningRule, Long> RARE = Map.of(
            DowningRule.LEASE_FROM_SENDING,
            632L,
            DowningRule.DOWN_STILL_COUNTS,
            344L,
            DowningRule.SORTED_VICTIMS,
            114L);

    private static final int MAX_STATES = 400_000;

    @Test
    void no_shard_has_two_owners_under_random_faults_and_the_cluster_recovers() {
        CoverageCounters coverage = DowningSimulation.newCoverageCounters();

        for (long seed = 1; seed <= SEEDS; seed++) {
            DowningSimulation.RunResult run = DowningSimulation.run(seed);
            assertThat(run.violation()).as("seed %d", seed).isEmpty();
            coverage.addAll(run.coverage());
        }

        assertThat(coverage.namesNeverHit()).as("what never happened").isEmpty();
    }

    @Test
    @Tag("slow")
    void no_node_is_removed_for_a_short_partition_or_a_single_broken_link() {
        for (long seed = 1; seed <= GENTLE_SEEDS; seed++) {
            assertThat(HarmlessFaultsRun.run(seed, EnumSet.noneOf(DowningRule.class)))
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void members_survive_when_as_many_joiners_crash_at_once() {
        for (long seed = 1; seed <= STILLBORN_SEEDS; seed++) {
            assertThat(FailedJoinersRun.run(seed, EnumSet.noneOf(DowningRule.class)))
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }

    /** Pekko removes an unreachable exiting member without a quorum, so the last two can each remove the other. */
    @Test
    void the_last_two_members_share_no_shard_if_they_are_cut_off_while_both_exit() {
        DowningWorld world =
                new DowningWorld(8581, DowningRunPlan.random(8581, 0, 20), EnumSet.noneOf(DowningRule.class));
        AtomicBoolean hasSplit = new AtomicBoolean();
        world.checker.onLeaseOutsideCluster(problem -> {
            hasSplit.set(true);
            long hosted = 0;
            for (SimulatedDowningNode node : world.runningNodes()) {
                if (node.hasLease()) {
                    assertThat(node.daemon.isExiting()).as(problem).isTrue();
                    assertThat(hosted & node.hostedShardsMask()).as(problem).isZero();
                    hosted |= node.hostedShardsMask();
                }
            }
        });

        assertThat(world.runAndCatchViolation(() -> {
                    world.runFaultPeriod();
                    world.runUntilRecovered();
                }))
                .isEmpty();
        assertThat(hasSplit).isTrue();
    }

    @Test
    void members_are_removed_if_failed_joiners_count_toward_the_quorum() {
        assertThat(FailedJoinersRun.run(7, EnumSet.of(DowningRule.FAILED_JOINERS_DO_NOT_COUNT)))
                .hasValueSatisfying(broken -> assertThat(broken).contains("was removed together with"));
    }

    /** These two rules only prevent the removal of healthy members. Disabling them does not give a shard two owners. */
    @ParameterizedTest
    @EnumSource(
            value = DowningRule.class,
            names = {"STABLE_PERIOD", "QUORUM_FOR_THE_DEAD"})
    void disabling_an_availability_rule_removes_healthy_members(DowningRule rule) {
        Set<DowningRule> off = EnumSet.of(rule);

        long seed = 1;
        while (seed <= GENTLE_SEEDS && HarmlessFaultsRun.run(seed, off).isEmpty()) {
            seed++;
        }

        assertThat(seed).as("seeds until it does").isLessThanOrEqualTo(GENTLE_SEEDS);
    }

    /** In the cluster of five, only two other nodes are left to confirm a suspicion. */
    @Test
    void three_survivors_remove_two_silent_members_about_as_fast_as_four_do() {
        assertThat(HostLossRun.medianSeconds(5, 2, 15)).isLessThan(HostLossRun.medianSeconds(6, 2, 15) + 2);
    }

    @Test
    void a_sick_node_causes_no_healthy_node_to_be_removed() {
        DowningSimulation.SickNodeResult sickNodeResult =
                DowningSimulation.runWithSickNode(1, 20, Duration.ofSeconds(15));

        assertThat(sickNodeResult.violation()).isEmpty();
        assertThat(sickNodeResult.healthyRemoved()).isZero();
    }

    @ParameterizedTest
    @Tag("slow")
    @EnumSource(
            value = DowningRule.class,
            mode = EnumSource.Mode.EXCLUDE,
            names = {
                "STABLE_PERIOD",
                "QUORUM_FOR_THE_DEAD",
                "FAILED_JOINERS_DO_NOT_COUNT",
                "ONLY_STARTED_NODES_VOTE",
                "ALL_MEMBERS_ADMIT_A_VOTER",
                "RECORDED_VOTERS",
                "STORE_BREAKS_TIES",
                "SURVIVORS_CONTINUE",
                "EVERY_SURVIVOR_CONFIRMS",
                "LEASE_OUTLIVES_THE_DEAD",
                "ALLOCATIONS_SURVIVE",
                "ANSWER_CHALLENGES",
                "CONFIRM_RECORD",
                "LATE_VOTES_COUNT",
                "LATE_NODES_WAIT",
                "LEASELESS_MEMBERS_GO",
                "SMALL_CLUSTERS_RENEW_DIRECTLY"
            })
    void the_simulation_detects_each_disabled_rule(DowningRule rule) {
        Set<DowningRule> off = EnumSet.of(rule);

        long first = RARE.getOrDefault(rule, 1L);
        long seed = first;
        while (seed < first + MAX_SEEDS
                && DowningSimulation.run(seed, off).violation().isEmpty()) {
            seed++;
        }

        assertThat(seed).as("seeds until it breaks").isLessThan(first + MAX_SEEDS);
    }

    /** The other scenarios take longer; {@code ./muster sim downing --experiment explore} runs them all. */
    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"partitions-of-3", "one-way-cuts-of-3"})
    void no_ordering_of_two_disturbances_of_three_nodes_gives_a_shard_two_owners(String name) {
        Explorer.Result<?> result =
                Exploration.explore(Objects.requireNonNull(Exploration.SCENARIOS.get(name)), MAX_STATES);

        assertThat(result.violation()).as("after %s", result.schedule()).isEmpty();
        assertThat(result.states()).isBetween(1_000, MAX_STATES - 1);
    }

    @Test
    void no_ordering_of_a_join_a_leave_and_a_partition_gives_a_shard_two_owners() {
        ExplorationScenario scenario = ExplorationScenario.of(
                        3,
                        2,
                        ExplorationScenario.LinkMode.HALVES,
                        Disturbance.Kind.LINKS,
                        Disturbance.Kind.JOIN,
                        Disturbance.Kind.LEAVE)
                .withJoiners(1);

        Explorer.Result<?> result = Exploration.explore(scenario, MAX_STATES);

        assertThat(result.violation()).as("after %s", result.schedule()).isEmpty();
        assertThat(result.states()).isBetween(1_000, MAX_STATES - 1);
    }

    @Test
    void the_exploration_finds_a_split_brain_when_the_tie_break_is_disabled() {
        ExplorationScenario scenario = ExplorationScenario.of(
                        4, 1, ExplorationScenario.LinkMode.HALVES, Disturbance.Kind.LINKS)
                .withoutRule(DowningRule.ONE_HALF_WINS);

        assertThat(Exploration.explore(scenario, MAX_STATES).violation()).contains("while it holds a lease");
    }
}
