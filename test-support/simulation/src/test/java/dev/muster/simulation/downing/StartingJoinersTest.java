package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.downing.DownAll;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.KeepOldest;
import dev.muster.membership.downing.KeepReferee;
import dev.muster.membership.downing.StaticQuorum;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.rules.DowningRule;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("extended")
class StartingJoinersTest {
    private static final int SEEDS = 12;
    private static final int MAX_SEEDS = 100;
    private static final Strategy MAJORITY = new KeepMajority("");

    static List<Strategy> strategies() {
        return List.of(
                MAJORITY,
                new KeepOldest(KeepOldest.IfAlone.DOWN, ""),
                new StaticQuorum(5, ""),
                new KeepReferee(new NodeTable(1, 1).nodeId(0).contactPoint(), 4),
                new DownAll());
    }

    @ParameterizedTest
    @MethodSource("strategies")
    void members_keep_serving_when_joiners_die_before_they_have_started(Strategy strategy) {
        assertThat(violations(seed -> StartingJoinersRun.runWithDyingJoiners(seed, strategy, Set.of())))
                .isEmpty();
    }

    @ParameterizedTest
    @MethodSource("strategies")
    void members_stop_serving_if_joiners_vote_as_soon_as_they_are_up(Strategy strategy) {
        Set<DowningRule> off = Set.of(DowningRule.ONLY_STARTED_NODES_VOTE);

        assertThat(violations(MAX_SEEDS, seed -> StartingJoinersRun.runWithDyingJoiners(seed, strategy, off))
                        .findFirst())
                .hasValueSatisfying(violation -> assertThat(violation).contains("has stopped serving"));
    }

    @ParameterizedTest
    @Tag("slow")
    @MethodSource("strategies")
    void a_partition_while_joiners_become_voters_gives_no_shard_two_owners(Strategy strategy) {
        assertThat(violations(seed -> StartingJoinersRun.runWithPartition(seed, strategy, Set.of())))
                .isEmpty();
    }

    @Test
    void a_fenced_node_holds_a_lease_if_joiners_become_voters_on_their_own() {
        Set<DowningRule> off = Set.of(DowningRule.ALL_MEMBERS_ADMIT_A_VOTER);

        assertThat(violations(MAX_SEEDS, seed -> StartingJoinersRun.runWithPartition(seed, MAJORITY, off))
                        .findFirst())
                .hasValueSatisfying(violation -> assertThat(violation).contains("while it holds a lease"));
    }

    @Test
    @Tag("slow")
    void no_shard_has_two_owners_under_random_faults_while_nodes_start_and_the_cluster_recovers() {
        assertThat(violations(5 * SEEDS, StartingJoinersRun::runRandomFaults)).isEmpty();
    }

    private static Stream<String> violations(LongFunction<Optional<String>> run) {
        return violations(SEEDS, run);
    }

    private static Stream<String> violations(int seeds, LongFunction<Optional<String>> run) {
        return LongStream.rangeClosed(1, seeds)
                .mapToObj(seed -> run.apply(seed).map(violation -> "seed " + seed + ": " + violation))
                .flatMap(Optional::stream);
    }
}
