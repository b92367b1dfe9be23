package dev.muster.runtime.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LockStateTest {
    private LockState state = LockState.EMPTY;
    private long version;

    @Test
    void waiters_are_granted_in_order_and_terminated_nodes_are_skipped() {
        LongStream.of(4, 2, 3, 1).forEach(node -> claim(node, 1, 1));
        state = state.withoutTerminatedNodes(node -> node == 2);

        release(4);

        assertThat(holders()).containsExactly(3L);
        assertThat(state.lastToken()).isEqualTo(2);
        assertThat(state.versions()).doesNotContainKey(2L);
    }

    @Test
    void a_failed_attempt_does_not_get_the_lock_later() {
        claim(1, 1, 1);
        attempt(false, new LockClaim(2, 1, 1, 1, LockClaim.ATTEMPT));

        release(1);

        assertThat(state.claims()).isEmpty();
    }

    @Test
    void a_failed_attempt_does_not_hold_up_a_smaller_one() {
        claim(1, 1, 2);

        attempt(false, new LockClaim(2, 1, 2, 2, LockClaim.ATTEMPT), new LockClaim(2, 2, 1, 2, LockClaim.ATTEMPT));

        assertThat(holders()).containsExactly(1L, 2L);
    }

    @Test
    void an_attempt_waits_behind_a_node_that_may_have_terminated() {
        claim(1, 1, 1);
        attempt(true, new LockClaim(2, 1, 1, 1, LockClaim.ATTEMPT));

        release(1);

        assertThat(holders()).containsExactly(2L);
    }

    private void attempt(boolean mustWait, LockClaim... claims) {
        UnaryOperator<LockState> grant = any -> any.grantWaitingClaims(LockState.BY_ARRIVAL, 0);
        state = grant.apply(state.withNodeClaims(2, ++version, List.of(claims))).withoutAttempts(mustWait, grant);
    }

    @Test
    void a_small_claim_does_not_overtake_a_large_one() {
        claim(1, 2, 3);
        claim(2, 2, 3);
        claim(3, 1, 3);
        assertThat(holders()).containsExactly(1L);

        release(1);

        assertThat(holders()).containsExactly(2L, 3L);
    }

    @ParameterizedTest
    @CsvSource({"1, 5, 1", "5, 1, 1", "2, 5, 2"})
    void the_lowest_capacity_applies(int first, int second, int holders) {
        claim(1, 1, first);
        claim(2, 1, second);

        assertThat(holders()).hasSize(holders);
    }

    @Test
    void a_token_follows_the_clock_forwards_but_not_backwards() {
        state = state.withNodeClaims(1, ++version, List.of(new LockClaim(1, 1, 1, 2, 0)))
                .grantWaitingClaims(LockState.BY_ARRIVAL, 5000);
        claim(2, 1, 2);

        assertThat(state.claims()).extracting(LockClaim::token).containsExactly(5000L, 5001L);
    }

    @ParameterizedTest
    @CsvSource({"aaaa, 1", "aabb, 3", "aaab, 4", "baba, 2"})
    void the_oldest_member_on_the_newest_release_becomes_the_next_leader(String releases, long leader) {
        Comparator<LockClaim> order = LeaderCandidate.successionOrder(IntStream.range(0, 4)
                .mapToObj(age -> new LeaderCandidate(age + 1L, releases.substring(age, age + 1)))
                .toList());
        LongStream.of(9, 8, 4, 3, 2, 1).forEach(node -> claim(node, 1, 1));
        assertThat(state.grantWaitingClaims(order, 0))
                .as("a leader is not displaced")
                .isEqualTo(state);

        state = state.withoutTerminatedNodes(node -> node == 9).grantWaitingClaims(order, 0);

        assertThat(holders()).containsExactly(leader);
    }

    private void claim(long node, int permits, int capacity) {
        state = state.withNodeClaims(node, ++version, List.of(new LockClaim(node, version, permits, capacity, 0)))
                .grantWaitingClaims(LockState.BY_ARRIVAL, 0);
    }

    private void release(long node) {
        state = state.withNodeClaims(node, ++version, List.of()).grantWaitingClaims(LockState.BY_ARRIVAL, 0);
    }

    private List<Long> holders() {
        return state.claims().stream()
                .filter(LockClaim::isGranted)
                .map(LockClaim::node)
                .toList();
    }
}
