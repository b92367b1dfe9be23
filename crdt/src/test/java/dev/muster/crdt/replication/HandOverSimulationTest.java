package dev.muster.crdt.replication;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.build.Seeds;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.ShardHandOver;
import dev.muster.crdt.causal.WriteHistory;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class HandOverSimulationTest {
    private static final int FIRST_SEED = Integer.getInteger("muster.crdt.seed", 0);

    @Test
    void every_write_that_returned_on_a_downed_node_counts_exactly_once() {
        IntStream.range(FIRST_SEED, FIRST_SEED + Seeds.share(100)).forEach(seed -> new HandOverSchedule(seed).run());
    }

    @Test
    @Tag("chaos")
    void the_result_equals_the_model_for_twenty_thousand_seeds() {
        IntStream.range(0, 20_000).parallel().forEach(seed -> new HandOverSchedule(seed).run());
    }

    /** Each of these seeds has a race between a hand-over and a takeover, a compaction or the reclaiming of rights. */
    @ParameterizedTest
    @ValueSource(ints = {1138, 4199, 4378, 7395, 14992, 19244})
    void the_result_equals_the_model_in_rare_schedules(int seed) {
        new HandOverSchedule(seed).run();
    }

    @Test
    void the_simulation_detects_a_total_that_is_handed_over_without_its_history() {
        requireDetected(part -> new ShardHandOver(
                part.dots(),
                part.delta(),
                part.removed(),
                part.counters().stream()
                        .map(history -> new WriteHistory(
                                List.of(new WriteHistory.Version(history.last(), WriteHistory.Origin.WRITTEN))))
                        .toList()));
    }

    @Test
    void the_simulation_detects_removals_that_are_not_handed_over() {
        requireDetected(part -> new ShardHandOver(
                part.dots(),
                new Delta(part.delta().writes(), List.of(), CausalContext.EMPTY),
                part.removed(),
                part.counters()));
    }

    private static void requireDetected(UnaryOperator<ShardHandOver> bug) {
        assertThatThrownBy(() -> IntStream.range(0, 50).forEach(seed -> {
                    HandOverSchedule schedule = new HandOverSchedule(seed);
                    schedule.tampering = handOver -> {
                        handOver.parts().replaceAll((shard, part) -> bug.apply(part));
                        return handOver;
                    };
                    schedule.run();
                }))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("seed");
    }
}
