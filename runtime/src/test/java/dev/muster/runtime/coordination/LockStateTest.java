package dev.muster.runtime.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LockStateTest {
    private LockState state = LockState.UNUSED;
    private long version;

    @Test
    void waiters_are_served_in_order_and_one_that_has_ended_is_passed_over() {
        LongStream.of(4, 2, 3, 1).forEach(node -> claim(node, 1, 1));
        state = state.without(node -> node == 2);

        release(4);

        assertThat(holders()).containsExactly(3L);
        assertThat(state.lastToken()).isEqualTo(2);
        assertThat(state.versions()).doesNotContainKey(2L);
    }

    @Test
    void a_small_claim_does_not_pass_a_large_one() {
        claim(1, 2, 3);
        claim(2, 2, 3);
        claim(3, 1, 3);
        assertThat(holders()).containsExactly(1L);

        release(1);

        assertThat(holders()).containsExactly(2L, 3L);
    }

    @ParameterizedTest
    @CsvSource({"1, 5, 1", "5, 1, 1", "2, 5, 2"})
    void the_lowest_capacity_counts(int first, int second, int holders) {
        claim(1, 1, first);
        claim(2, 1, second);

        assertThat(holders()).hasSize(holders);
    }

    @Test
    void a_token_follows_the_clock_forwards_but_not_backwards() {
        state = state.stated(1, ++version, List.of(new Claim(1, 1, 1, 2, 0))).served(LockState.BY_ARRIVAL, 5000);
        claim(2, 1, 2);

        assertThat(state.claims()).extracting(Claim::token).containsExactly(5000L, 5001L);
    }

    @ParameterizedTest
    @CsvSource({"aaaa, 1", "aabb, 3", "aaab, 4", "baba, 2"})
    void the_oldest_of_the_newest_release_leads_next(String releases, long leader) {
        Comparator<Claim> order = Candidate.order(IntStream.range(0, 4)
                .mapToObj(age -> new Candidate(age + 1L, releases.substring(age, age + 1)))
                .toList());
        LongStream.of(9, 8, 4, 3, 2, 1).forEach(node -> claim(node, 1, 1));
        assertThat(state.served(order, 0)).as("a leader is not displaced").isEqualTo(state);

        state = state.without(node -> node == 9).served(order, 0);

        assertThat(holders()).containsExactly(leader);
    }

    private void claim(long node, int permits, int capacity) {
        state = state.stated(node, ++version, List.of(new Claim(node, version, permits, capacity, 0)))
                .served(LockState.BY_ARRIVAL, 0);
    }

    private void release(long node) {
        state = state.stated(node, ++version, List.of()).served(LockState.BY_ARRIVAL, 0);
    }

    private List<Long> holders() {
        return state.claims().stream().filter(Claim::isGranted).map(Claim::node).toList();
    }
}
