package dev.muster.sharding.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.membership.log.MutedThreads;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a deployment loses nothing; see {@code docs/internals/simulation.md}. To replay a seed with a log of its
 * requests and messages, pass {@code -Dledger.first-seed=N -Dledger.seeds=1}.
 */
@Tag("extended")
class LedgerSimulationTest {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerSimulationTest.class);
    private static final int ALL_SEEDS = 10_000;
    private static final int FIRST_SEED = Integer.getInteger("ledger.first-seed", 1);
    private static final int SEEDS = Integer.getInteger("ledger.seeds", Seeds.share(ALL_SEEDS, 300));

    @Test
    void each_accepted_request_takes_effect_once_or_fails_truthfully() {
        Map<RarePath, Long> counts = new EnumMap<>(RarePath.class);
        Map<Integer, String> failures = new TreeMap<>();

        for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            List<String> violations =
                    SEEDS == 1 ? Deployment.run(seed, counts, LOG::info) : runMuted(seed, counts, null);
            if (!violations.isEmpty()) {
                failures.put(seed, violations.get(0));
            }
        }

        counts.forEach((path, count) -> LOG.info("{}: {}", path, count));
        assertThat(failures).as("the first violation of each failed seed").isEmpty();
        if (SEEDS >= ALL_SEEDS) {
            assertThat(counts).containsKeys(RarePath.values());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3540, 7701, 8713})
    void a_tell_that_could_not_be_handed_back_to_a_crashed_sender_is_passed_on(int seed) {
        assertThat(runMuted(seed, new EnumMap<>(RarePath.class), null)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {5740, 5933})
    void the_pipe_of_a_failed_instance_does_not_end_the_wait_for_a_later_one(int seed) {
        assertThat(runMuted(seed, new EnumMap<>(RarePath.class), null)).isEmpty();
    }

    @Test
    void a_move_waits_for_a_pipe_result_that_is_queued_behind_a_blocked_handler() {
        assertThat(runMuted(8090, new EnumMap<>(RarePath.class), null)).isEmpty();
    }

    @Test
    void the_ask_of_a_node_that_has_closed_does_not_overtake_its_tells() {
        assertThat(runMuted(5034, new EnumMap<>(RarePath.class), null)).isEmpty();
    }

    @Test
    void a_seed_repeats() {
        for (int seed = 1; seed <= 10; seed++) {
            assertThat(logOf(seed)).as("seed %d", seed).isEqualTo(logOf(seed));
        }
    }

    private static List<String> logOf(int seed) {
        List<String> log = new ArrayList<>();
        runMuted(seed, new EnumMap<>(RarePath.class), log::add);
        return log;
    }

    /** The outages would otherwise log thousands of warnings. */
    private static List<String> runMuted(int seed, Map<RarePath, Long> counts, @Nullable Consumer<String> log) {
        Runnable unmute = MutedThreads.muteCurrent();
        try {
            return Deployment.run(seed, counts, log);
        } finally {
            unmute.run();
        }
    }
}
