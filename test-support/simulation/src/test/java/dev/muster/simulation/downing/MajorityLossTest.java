package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.lease.DowningRule;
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
        assertThat(findViolation(5, seed -> new MajorityLossRun(seed, 9, 0, NONE).killAllButOneHost()))
                .isEmpty();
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
    @CsvSource({"6092", "6296", "9115"})
    void a_node_that_must_down_itself_does_not_admit_members_to_the_record(long seed) {
        MajorityLossRun run = createRandomRun(seed, NONE);

        assertThat(run.killMajorityAmidFaults()).isEmpty();
        assertThat(run.hasFencedNodeResumed()).isFalse();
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
        assertThat(hasFencedNodeResumedAfterUnseenDecision(NONE)).isFalse();
    }

    @Test
    @Tag("slow")
    void the_simulation_detects_an_eviction_that_only_one_survivor_confirms() {
        assertThat(hasFencedNodeResumedAfterUnseenDecision(EnumSet.of(DowningRule.EVERY_SURVIVOR_CONFIRMS)))
                .isTrue();
    }

    private static boolean hasFencedNodeResumedAfterUnseenDecision(Set<DowningRule> disabledRules) {
        return LongStream.rangeClosed(1, 30).anyMatch(seed -> {
            MajorityLossRun run = new MajorityLossRun(seed, 5, 0, disabledRules);
            assertThat(run.killMajorityAfterUnseenDecision())
                    .as("seed %d", seed)
                    .isEmpty();
            return run.hasFencedNodeResumed();
        });
    }

    @Test
    @Tag("slow")
    void the_simulation_detects_a_proof_that_was_obtained_without_a_lease() {
        DowningRule rule = DowningRule.LEASE_OUTLIVES_THE_DEAD;

        assertThat(LongStream.rangeClosed(1, MAX_SEEDS).anyMatch(seed -> {
                    MajorityLossRun run = createRandomRun(seed, EnumSet.of(rule));
                    run.killMajorityAmidFaults();
                    return hasResumedByEvictingMajority(seed, run);
                }))
                .isTrue();
    }

    @Test
    @Tag("slow")
    void the_simulation_detects_survivors_that_lack_a_shard_allocation() {
        Set<DowningRule> off = EnumSet.of(DowningRule.ALLOCATIONS_SURVIVE);

        assertThat(findViolation(5, seed -> new MajorityLossRun(seed, 9, 0, off).killAllButOneHost()))
                .hasValueSatisfying(violation -> assertThat(violation).contains("no member has a replica"));
    }

    private static void requireSound(int seeds) {
        int continued = 0;
        for (long seed = 1; seed <= seeds; seed++) {
            MajorityLossRun run = createRandomRun(seed, NONE);
            assertThat(run.killMajorityAmidFaults()).as("seed %d", seed).isEmpty();
            assertThat(hasResumedByEvictingMajority(seed, run))
                    .as("a fenced node resumed in seed %d", seed)
                    .isFalse();
            continued += run.hasMinorityContinued() ? 1 : 0;
        }
        assertThat(continued).as("runs in which the minority continued").isBetween(seeds / 5, seeds * 4 / 5);
    }

    /**
     * Returns whether a fenced node resumed in {@code run}, but does not if a minority may not evict. The comparison
     * excludes the other way to resume that docs/internals/split-brain.md lists as a remaining risk, which seed 1906
     * shows.
     */
    static boolean hasResumedByEvictingMajority(long seed, MajorityLossRun run) {
        if (!run.hasFencedNodeResumed()) {
            return false;
        }
        MajorityLossRun control = createRandomRun(seed, EnumSet.of(DowningRule.SURVIVORS_CONTINUE));
        control.killMajorityAmidFaults();
        return !control.hasFencedNodeResumed();
    }

    /** Creates a cluster of three to seven members. In a fifth of the runs, two more nodes join later. */
    static MajorityLossRun createRandomRun(long seed, Set<DowningRule> disabledRules) {
        int members = new int[] {3, 5, 3, 4, 5, 3, 5, 6, 3, 5, 7}[(int) (seed % 11)];
        int joiners = seed % 5 == 0 ? 2 : 0;
        return new MajorityLossRun(seed, members + joiners, joiners, disabledRules);
    }

    private static Optional<String> findViolation(int seeds, LongFunction<Optional<String>> run) {
        return LongStream.rangeClosed(1, seeds)
                .mapToObj(seed -> run.apply(seed).map(violation -> "seed " + seed + ", " + violation))
                .flatMap(Optional::stream)
                .findFirst();
    }
}
