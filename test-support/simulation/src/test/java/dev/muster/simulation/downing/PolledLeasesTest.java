package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.FormationRule;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Repeats the downing simulations, with their faults and drifting clocks, while clusters of any size use polls. */
class PolledLeasesTest {
    private static final int SEEDS = Integer.getInteger("muster.seeds", 25);
    private static final Set<DowningRule> POLLED = EnumSet.of(DowningRule.SMALL_CLUSTERS_RENEW_DIRECTLY);

    @Test
    void no_shard_has_two_owners_under_random_faults_and_the_cluster_recovers() {
        assertThat(findViolations(
                        SEEDS, seed -> DowningSimulation.run(seed, POLLED).violation()))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void clusters_cross_the_size_at_which_polls_begin() {
        assertThat(findViolations(
                        SEEDS / 2,
                        seed -> RandomDowningRun.run(seed, 10, 20, Optional.empty(), Set.of())
                                .violation()))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void one_owner_and_one_cluster_remain_when_a_majority_dies_amid_other_faults() {
        assertThat(findViolations(
                        SEEDS,
                        seed -> MajorityLossTest.createRandomRun(seed, POLLED).killMajorityAmidFaults()))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void no_node_is_removed_for_a_short_partition_or_a_single_broken_link() {
        assertThat(findViolations(SEEDS, seed -> HarmlessFaultsRun.run(seed, POLLED)))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void slowness_ends_no_cluster() {
        assertThat(findViolations(
                        SEEDS,
                        seed -> StabilityRun.run(seed, EnumSet.noneOf(FormationRule.class), POLLED)
                                .violation()))
                .isEmpty();
    }

    private static List<String> findViolations(int seeds, LongFunction<Optional<String>> run) {
        return LongStream.rangeClosed(1, seeds)
                .mapToObj(seed -> run.apply(seed).map(violation -> "seed " + seed + ": " + violation))
                .flatMap(Optional::stream)
                .toList();
    }
}
