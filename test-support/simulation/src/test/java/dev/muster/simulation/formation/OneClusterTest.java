package dev.muster.simulation.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.formation.Formation;
import dev.muster.membership.formation.Rule;
import dev.muster.simulation.downing.ClusterRun;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Formation, downing, restarts by a supervisor and the store in one world. */
class OneClusterTest {
    private static final int SEEDS = 12;
    private static final int MANY_SEEDS = 3_000;
    private static final Set<Rule> ALL = EnumSet.noneOf(Rule.class);
    private static final Set<dev.muster.membership.lease.Rule> ALL_OF_DOWNING =
            EnumSet.noneOf(dev.muster.membership.lease.Rule.class);

    @ParameterizedTest
    @EnumSource
    void there_is_one_cluster_after_all_faults_and_never_two_that_share_a_store(ClusterRun.Store store) {
        requireSound(store, SEEDS);
    }

    @Tag("chaos")
    @ParameterizedTest
    @EnumSource
    void there_is_one_cluster_after_a_long_search(ClusterRun.Store store) {
        requireSound(store, MANY_SEEDS);
    }

    private static void requireSound(ClusterRun.Store store, int seeds) {
        for (long seed = 1; seed <= seeds; seed++) {
            assertThat(ClusterRun.run(seed, store)).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    void a_store_that_is_not_asked_is_missed() {
        assertThat(run(5, ClusterRun.Store.SHARED, EnumSet.of(Rule.STORE), ALL_OF_DOWNING))
                .hasValueSatisfying(broken -> assertThat(broken).contains("act for two clusters"));
    }

    @Test
    void a_younger_cluster_that_does_not_end_is_missed() {
        assertThat(run(1, ClusterRun.Store.NONE, EnumSet.of(Rule.YOUNGER_ENDS), ALL_OF_DOWNING))
                .hasValueSatisfying(broken -> assertThat(broken).contains("all is not well"));
    }

    @ParameterizedTest
    @EnumSource(
            value = dev.muster.membership.lease.Rule.class,
            names = {"RECORDED_VOTERS", "STORE_BREAKS_TIES"})
    void a_half_that_goes_on_without_the_store_is_missed(dev.muster.membership.lease.Rule rule) {
        assertThat(run(1, ClusterRun.Store.SHARED, ALL, EnumSet.of(rule)))
                .hasValueSatisfying(broken -> assertThat(broken).contains("while it may act"));
    }

    private static Optional<String> run(
            long seed, ClusterRun.Store store, Set<Rule> off, Set<dev.muster.membership.lease.Rule> offInDowning) {
        return ClusterRun.run(
                seed,
                store,
                (origin, settings, random) -> new Formation(origin, settings, store.longestLease(), random, off),
                offInDowning);
    }
}
