package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.FormationRule;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates the death of more than half of the members of a cluster that has a store. */
class MajorityLossTest {
    private static final Set<DowningRule> NONE = EnumSet.noneOf(DowningRule.class);
    private static final int MAX_SEEDS = 2_000;
    /** A node gives up after ten lease periods at the latest. */
    private static final Duration AFTER_GIVING_UP = Duration.ofSeconds(36);

    private static final String RESUMED = "has resumed after it was fenced";

    @Test
    void one_of_three_continues_within_ten_seconds() {
        assertThat(findViolation(3, seed -> new MajorityLossRun(seed, 3, 0, NONE).killMembers(2)))
                .isEmpty();
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"3, 2", "5, 3", "5, 4", "8, 7", "9, 7"})
    void the_survivors_continue_within_ten_seconds(int members, int killed) {
        assertThat(findViolation(20, seed -> new MajorityLossRun(seed, members, 0, NONE).killMembers(killed)))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void three_members_continue_after_four_join_and_are_killed() {
        assertThat(findViolation(100, seed -> new MajorityLossRun(seed, 7, 4, NONE).killJoiners()))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void a_survivor_that_may_lack_a_shard_allocation_does_not_continue() {
        assertThat(findViolation(5, seed -> new MajorityLossRun(seed, 9, 0, NONE).killAllButOneHost(AFTER_GIVING_UP)))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void members_that_restart_at_once_do_not_join_a_survivor_that_may_lack_a_shard_allocation() {
        assertThat(findViolation(
                        20, seed -> new MajorityLossRun(seed, 9, 0, NONE).killAllButOneHost(Duration.ofSeconds(1))))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void the_simulation_detects_restarts_that_remove_their_predecessors() {
        Set<FormationRule> off = EnumSet.of(FormationRule.AWAIT_PREDECESSOR);

        assertThat(findViolation(
                        20,
                        seed -> new MajorityLossRun(seed, 9, 0, AddressFaults.NONE, NONE, off)
                                .killAllButOneHost(Duration.ofSeconds(1))))
                .hasValueSatisfying(violation -> assertThat(violation).contains("no member has a replica"));
    }

    @Test
    @Tag("slow")
    void one_owner_and_one_cluster_remain_when_a_majority_dies_amid_other_faults() {
        requireSound(100);
    }

    @Test
    @Tag("chaos")
    void one_owner_and_one_cluster_remain_for_ten_thousand_seeds() {
        requireSound(10_000);
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"1906", "6092", "6296", "9115"})
    void a_fenced_node_does_not_resume_with_members_that_joined_after_the_decision(long seed) {
        assertThat(createRandomRun(seed, AddressFaults.NONE, NONE).killMajorityAmidFaults())
                .isEmpty();
    }

    @Test
    void the_simulation_detects_survivors_that_do_not_continue() {
        Set<DowningRule> off = EnumSet.of(DowningRule.SURVIVORS_CONTINUE);

        assertThat(new MajorityLossRun(1, 3, 0, off).killMembers(2))
                .hasValueSatisfying(violation -> assertThat(violation).contains("has not recovered"));
    }

    @Test
    @Tag("slow")
    void a_fenced_survivor_does_not_resume_with_one_that_missed_the_decision() {
        assertThat(findViolationAfterUnseenDecision(NONE)).isEmpty();
    }

    @Test
    @Tag("slow")
    void the_simulation_detects_an_eviction_that_only_one_survivor_confirms() {
        assertThat(findViolationAfterUnseenDecision(EnumSet.of(DowningRule.EVERY_SURVIVOR_CONFIRMS)))
                .hasValueSatisfying(violation -> assertThat(violation).contains(RESUMED));
    }

    private static Optional<String> findViolationAfterUnseenDecision(Set<DowningRule> disabledRules) {
        return findViolation(
                30, seed -> new MajorityLossRun(seed, 5, 0, disabledRules).killMajorityAfterUnseenDecision());
    }

    @Test
    @Tag("slow")
    void the_simulation_detects_a_proof_that_was_obtained_without_a_lease() {
        DowningRule rule = DowningRule.LEASE_OUTLIVES_THE_DEAD;

        assertThat(findViolation(
                        MAX_SEEDS,
                        seed -> createRandomRun(seed, EnumSet.of(rule)).killMajorityAmidFaults()))
                .hasValueSatisfying(violation -> assertThat(violation).contains(RESUMED));
    }

    @Test
    @Tag("slow")
    void the_simulation_detects_survivors_that_lack_a_shard_allocation() {
        Set<DowningRule> off = EnumSet.of(DowningRule.ALLOCATIONS_SURVIVE);

        assertThat(findViolation(5, seed -> new MajorityLossRun(seed, 9, 0, off).killAllButOneHost(AFTER_GIVING_UP)))
                .hasValueSatisfying(violation -> assertThat(violation).contains("no member has a replica"));
    }

    @Test
    @Tag("slow")
    void a_cluster_that_is_cut_off_from_the_store_and_a_founder_loses_its_locks_first() {
        assertThat(findViolation(100, seed -> new MajorityLossRun(seed, 3, 2, NONE).replaceClusterWithoutStore()))
                .isEmpty();
    }

    @Test
    void the_simulation_detects_locks_that_outlast_a_challenge() {
        assertThat(new MajorityLossRun(1, 3, 2, EnumSet.of(DowningRule.CONFIRM_RECORD)).replaceClusterWithoutStore())
                .hasValueSatisfying(violation -> assertThat(violation).contains("act for two clusters"));
    }

    private static void requireSound(int seeds) {
        int continued = 0;
        for (long seed = 1; seed <= seeds; seed++) {
            MajorityLossRun run = createRandomRun(seed, NONE);
            assertThat(run.killMajorityAmidFaults()).as("seed %d", seed).isEmpty();
            continued += run.hasMinorityContinued() ? 1 : 0;
        }
        // Half of the runs give the survivors proof of the exits.
        assertThat(continued).as("runs in which the minority continued").isBetween(seeds / 10, seeds * 4 / 10);
    }

    static MajorityLossRun createRandomRun(long seed, Set<DowningRule> disabledRules) {
        return createRandomRun(seed, AddressFaults.random(seed, 3, true), disabledRules);
    }

    /** Creates a cluster of three to seven members. In a fifth of the runs, two more nodes join later. */
    static MajorityLossRun createRandomRun(long seed, AddressFaults addressFaults, Set<DowningRule> disabledRules) {
        int members = new int[] {3, 5, 3, 4, 5, 3, 5, 6, 3, 5, 7}[(int) (seed % 11)];
        int joiners = seed % 5 == 0 ? 2 : 0;
        return new MajorityLossRun(
                seed, members + joiners, joiners, addressFaults, disabledRules, EnumSet.noneOf(FormationRule.class));
    }

    private static Optional<String> findViolation(int seeds, LongFunction<Optional<String>> run) {
        return LongStream.rangeClosed(1, seeds)
                .mapToObj(seed -> run.apply(seed).map(violation -> "seed " + seed + ", " + violation))
                .flatMap(Optional::stream)
                .findFirst();
    }
}
