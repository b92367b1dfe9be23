package dev.muster.simulation.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.FormationRule;
import dev.muster.simulation.downing.ClusterLifecycleRun;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Simulates formation, downing, supervisor restarts and the store together. */
@Tag("extended")
class ClusterLifecycleSimulationTest {
    private static final int SEEDS = Seeds.share(12);
    private static final int MANY_SEEDS = 3_000;
    private static final Set<FormationRule> ALL = EnumSet.noneOf(FormationRule.class);
    private static final Set<DowningRule> ALL_OF_DOWNING = EnumSet.noneOf(DowningRule.class);

    @ParameterizedTest
    @EnumSource
    void one_cluster_remains_after_all_faults_and_two_never_share_a_store(ClusterLifecycleRun.StoreMode storeMode) {
        requireSound(storeMode, SEEDS);
    }

    @Tag("chaos")
    @ParameterizedTest
    @EnumSource
    void one_cluster_remains_for_thousands_of_seeds(ClusterLifecycleRun.StoreMode storeMode) {
        requireSound(storeMode, MANY_SEEDS);
    }

    private static void requireSound(ClusterLifecycleRun.StoreMode storeMode, int seeds) {
        List<String> violations = LongStream.rangeClosed(1, seeds)
                .parallel()
                .mapToObj(seed -> ClusterLifecycleRun.runAndFindViolation(seed, storeMode)
                        .map(violation -> "seed " + seed + ": " + violation))
                .flatMap(Optional::stream)
                .toList();
        assertThat(violations).isEmpty();
    }

    @Test
    void a_reply_from_before_an_outage_does_not_let_a_node_displace_its_clone() {
        assertThat(ClusterLifecycleRun.runAndFindViolation(854, ClusterLifecycleRun.StoreMode.SHARED))
                .isEmpty();
    }

    @Test
    void the_simulation_detects_formation_that_ignores_the_store() {
        assertThat(findFirstViolation(EnumSet.of(FormationRule.STORE), ALL_OF_DOWNING))
                .contains("act for two clusters");
    }

    @Test
    void the_simulation_detects_a_younger_cluster_that_does_not_shut_down() {
        assertThat(run(11, ClusterLifecycleRun.StoreMode.NONE, ALL, ALL_OF_DOWNING))
                .isEmpty();
        assertThat(run(11, ClusterLifecycleRun.StoreMode.NONE, EnumSet.of(FormationRule.YOUNGER_ENDS), ALL_OF_DOWNING))
                .hasValueSatisfying(broken -> assertThat(broken).contains("the cluster has not recovered"));
    }

    @ParameterizedTest
    @EnumSource(
            value = DowningRule.class,
            names = {"RECORDED_VOTERS", "STORE_BREAKS_TIES"})
    void the_simulation_detects_a_half_that_continues_without_consulting_the_store(DowningRule rule) {
        assertThat(run(1, ClusterLifecycleRun.StoreMode.SHARED, ALL, EnumSet.of(rule)))
                .hasValueSatisfying(broken -> assertThat(broken).contains("while it holds a lease"));
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"CHALLENGE, act for two clusters", "AWAIT_PREDECESSOR, has a lease after it was removed"})
    void the_simulation_detects_formation_that_trusts_an_address(FormationRule rule, String violation) {
        assertThat(findFirstViolation(EnumSet.of(rule), ALL_OF_DOWNING)).contains(violation);
    }

    @Tag("slow")
    @Test
    void the_simulation_detects_members_that_ignore_a_challenge() {
        assertThat(findFirstViolation(ALL, EnumSet.of(DowningRule.ANSWER_CHALLENGES)))
                .contains("act for two clusters");
    }

    private static String findFirstViolation(Set<FormationRule> off, Set<DowningRule> offInDowning) {
        return LongStream.rangeClosed(1, 500)
                .mapToObj(seed -> run(seed, ClusterLifecycleRun.StoreMode.SHARED, off, offInDowning))
                .flatMap(Optional::stream)
                .findFirst()
                .orElse("none");
    }

    private static Optional<String> run(
            long seed, ClusterLifecycleRun.StoreMode storeMode, Set<FormationRule> off, Set<DowningRule> offInDowning) {
        return ClusterLifecycleRun.runAndFindViolation(seed, storeMode, off, offInDowning);
    }
}
