package dev.muster.simulation.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class DeterminismTest {
    private static final int SEEDS = 10;

    /**
     * The combined trace hash of the runs below. It changes with the content or timing of any message, but not with the
     * Java version.
     */
    private static final long TRACE = 1781370461073081168L;

    @Test
    void a_seed_replays_a_run() {
        Set<Long> traces = new TreeSet<>();
        for (long seed = 1; seed <= SEEDS; seed++) {
            RandomSwimRun.Result once = RandomSwimRun.run(seed, 0, 1, Optional.empty());
            RandomSwimRun.Result again = RandomSwimRun.run(seed, 0, 1, Optional.of(once.plan()));

            assertThat(again.traceHash()).as("seed %d", seed).isEqualTo(once.traceHash());
            assertThat(again.events()).as("seed %d", seed).isEqualTo(once.events());
            traces.add(once.traceHash());
        }

        assertThat(traces).as("seeds differ").hasSize(SEEDS);
    }

    @Test
    void the_same_seeds_give_the_same_trace_on_every_java_version() {
        long trace = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            trace = 31 * trace + RandomSwimRun.run(seed, 0, 1, Optional.empty()).traceHash();
        }

        assertThat(trace).isEqualTo(TRACE);
    }
}
