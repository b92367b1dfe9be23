package dev.muster.membership.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An attempt is represented by the number of its peer. */
class ReconnectBudgetTest {
    private final ReconnectBudget<Integer, Integer> budget = new ReconnectBudget<>(Duration.ofSeconds(3));
    private int peerCount = 2;

    @Test
    void both_connections_to_a_peer_are_reopened_at_once_although_many_peers_are_dead() {
        failPeers(50);

        assertThat(budget.onAttempt(99, 99)).containsExactly(99);
        assertThat(budget.onAttempt(99, 99)).containsExactly(99);
        assertThat(budget.onAttempt(99, 99)).isEmpty();
    }

    @Test
    void a_peer_that_is_heard_between_its_resets_never_waits() {
        for (int reset = 0; reset < 10; reset++) {
            assertThat(budget.onAttempt(0, 0)).containsExactly(0);
            budget.onHeard(0);
        }
    }

    @Test
    void a_dead_peer_gets_an_attempt_per_tick_for_a_lease_and_then_one_per_second() {
        failPeers(1);

        assertThat(IntStream.rangeClosed(1, 24).filter(tick -> !tickAndFail().isEmpty()))
                .containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 15, 19, 23);
    }

    @Test
    void the_pause_between_the_attempts_to_one_of_many_peers_doubles() {
        peerCount = 31;
        failPeers(1);

        assertThat(IntStream.rangeClosed(1, 48).filter(tick -> !tickAndFail().isEmpty()))
                .containsExactly(1, 3, 7, 15, 31, 47);
    }

    @Test
    void a_node_that_finds_a_third_of_its_peers_silent_keeps_the_full_rate() {
        peerCount = 9;
        failPeers(3);

        assertThat(IntStream.rangeClosed(1, 11)).allMatch(tick -> !tickAndFail().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 16, 100})
    void dead_peers_share_one_attempt_per_tick_evenly(int peers) {
        failPeers(peers);

        List<Integer> attempts = new ArrayList<>();
        IntStream.range(0, 400).forEach(tick -> attempts.addAll(tickAndFail()));

        assertThat(attempts).hasSize(400);
        assertThat(attempts).filteredOn(peer -> peer == peers - 1).hasSize(400 / peers);
    }

    @Test
    void a_peer_that_has_just_failed_goes_before_those_that_are_long_dead() {
        failPeers(20);
        IntStream.range(0, 20).forEach(tick -> tickAndFail());

        fail(99);

        assertThat(tickAndFail()).containsExactly(99);
    }

    @Test
    void a_peer_that_is_heard_again_is_contacted_at_once() {
        failPeers(20);

        assertThat(budget.onHeard(7)).containsExactly(7);
        assertThat(budget.isHolding(7)).isFalse();
    }

    @Test
    void one_successful_attempt_after_an_outage_leads_to_all_others_without_a_tick() {
        failPeers(100);

        List<Integer> connected = new ArrayList<>(budget.tick(peerCount));
        for (int index = 0; index < connected.size(); index++) {
            connected.addAll(budget.onHeard(connected.get(index)));
        }

        assertThat(connected).hasSize(100).doesNotHaveDuplicates();
    }

    @Test
    void the_attempts_of_stopped_streams_do_not_accumulate() {
        IntStream.range(0, 100).forEach(attempt -> budget.onAttempt(0, attempt));

        assertThat(budget.releaseAll()).containsExactly(97, 98, 99);
    }

    @Test
    void a_peer_without_attempts_is_forgotten() {
        failPeers(1);

        IntStream.range(0, 130).forEach(tick -> budget.tick(peerCount));

        assertThat(budget.onAttempt(0, 0)).containsExactly(0);
        assertThat(budget.onAttempt(0, 0)).containsExactly(0);
    }

    private void failPeers(int count) {
        IntStream.range(0, count).forEach(this::fail);
    }

    /** Repeats the attempts to a peer until one is held. */
    private void fail(int peer) {
        budget.onAttempt(peer, peer).forEach(this::fail);
    }

    private List<Integer> tickAndFail() {
        List<Integer> started = budget.tick(peerCount);
        started.forEach(this::fail);
        return started;
    }
}
