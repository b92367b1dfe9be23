package dev.muster.sharding.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.membership.log.MutedThreads;
import dev.muster.sharding.ledger.Workload.Profile;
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
    private static final Profile PROFILE = Profile.valueOf(System.getProperty("ledger.profile", "FULL"));
    private static final int SEEDS = Integer.getInteger("ledger.seeds", Seeds.share(ALL_SEEDS, 300));

    @Test
    void each_accepted_request_takes_effect_once_or_fails_truthfully() {
        Map<RarePath, Long> counts = new EnumMap<>(RarePath.class);
        Map<Integer, String> failures = new TreeMap<>();

        for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            List<String> violations = SEEDS == 1
                    ? Deployment.run(seed, PROFILE, counts, LOG::info)
                    : runMuted(seed, PROFILE, counts, null);
            if (!violations.isEmpty()) {
                failures.put(seed, violations.get(0));
                LOG.info("Seed {} has failed: {}", seed, violations.get(0));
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
        assertThat(runPinned(seed)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {5740, 5933})
    void the_pipe_of_a_failed_instance_does_not_end_the_wait_for_a_later_one(int seed) {
        assertThat(runPinned(seed)).isEmpty();
    }

    @Test
    void a_move_waits_for_a_pipe_result_that_is_queued_behind_a_blocked_handler() {
        assertThat(runPinned(8090)).isEmpty();
    }

    @Test
    void the_ask_of_a_node_that_has_closed_does_not_overtake_its_tells() {
        assertThat(runPinned(5034)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {77, 320, 9617})
    void requests_stay_in_order_when_their_sender_and_then_their_recipient_move(int seed) {
        assertThat(runPinned(seed)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {67, 113})
    void a_leaver_serves_the_staying_node_whose_requests_it_waits_for(int seed) {
        assertThat(runPinned(seed)).isEmpty();
    }

    @Test
    void the_wait_for_a_later_owner_of_the_sender_does_not_delay_its_earlier_requests() {
        assertThat(runPinned(906)).isEmpty();
    }

    @Test
    void an_ask_between_stopping_entities_does_not_overtake_a_forwarded_tell() {
        assertThat(runPinned(782, Profile.OUTBOXES)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1948, 5240})
    void requests_stay_in_order_if_their_next_owner_is_gone_before_they_are_sent(int seed) {
        assertThat(runPinned(seed, Profile.OUTBOXES)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {4633, 4836})
    void a_tell_outlasts_a_failure_of_the_wake_up_schedule(int seed) {
        assertThat(runPinned(seed, Profile.OUTBOXES)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1865, 4969})
    void an_outage_can_exhaust_the_stop_budget_of_the_last_node_after_it_has_ended(int seed) {
        assertThat(runPinned(seed, Profile.OUTBOXES)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {110, 440, 1836})
    void a_tell_that_waits_for_a_rollout_does_not_stall_the_entities_that_ask_its_recipient(int seed) {
        assertThat(runPinned(seed, Profile.OUTBOXES)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {538, 717})
    void asks_stay_in_order_while_their_shard_moves_to_the_release_that_can_read_their_entity(int seed) {
        assertThat(runPinned(seed, Profile.FULL)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {392, 812})
    void a_tell_whose_write_was_never_sent_moves_with_its_shard(int seed) {
        assertThat(runPinned(seed, Profile.FULL)).isEmpty();
    }

    @Test
    void tells_stay_in_order_when_their_sender_moves_between_two_nodes_of_a_full_stop() {
        assertThat(runPinned(5972, Profile.FULL)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {6060, 7751})
    void the_tell_that_revives_an_erased_entity_stays_ahead_of_the_queued_ones(int seed) {
        assertThat(runPinned(seed, Profile.FULL)).isEmpty();
    }

    /** The course of the last seed depends on what its JVM has run before. */
    @Test
    void keyed_asks_stay_in_order_when_their_reservations_end_with_their_shard() {
        for (int seed : List.of(5661, 5600, 5661)) {
            assertThat(runPinned(seed, Profile.FULL)).isEmpty();
        }
    }

    @Test
    void a_seed_repeats() {
        for (int seed = 1; seed <= 10; seed++) {
            assertThat(logOf(seed)).as("seed %d", seed).isEqualTo(logOf(seed));
        }
    }

    private static List<String> runPinned(int seed) {
        return runPinned(seed, Profile.BASIC);
    }

    private static List<String> runPinned(int seed, Profile profile) {
        return runMuted(seed, profile, new EnumMap<>(RarePath.class), null);
    }

    private static List<String> logOf(int seed) {
        List<String> log = new ArrayList<>();
        runMuted(seed, Profile.FULL, new EnumMap<>(RarePath.class), log::add);
        return log;
    }

    /** The outages would otherwise log thousands of warnings. */
    private static List<String> runMuted(
            int seed, Profile profile, Map<RarePath, Long> counts, @Nullable Consumer<String> log) {
        Runnable unmute = MutedThreads.muteCurrent();
        try {
            return Deployment.run(seed, profile, counts, log);
        } finally {
            unmute.run();
        }
    }
}
