package dev.muster.membership.retry;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RepeatsTest {
    private final Repeats<Integer> repeats = new Repeats<>(new Backoff(10, 40));

    @Test
    void the_delay_doubles_up_to_its_maximum() {
        assertThat(timesOfRepeats(now -> Set.of(1, 2))).containsExactly(10, 30, 70, 110);
    }

    @Test
    void a_peer_that_answers_each_request_in_time_gets_no_repeat_although_it_is_never_idle() {
        assertThat(timesOfRepeats(now -> Set.of(now / 4, now / 4 + 1))).isEmpty();
    }

    @Test
    void a_slow_peer_that_is_answering_gets_more_time() {
        assertThat(timesOfRepeats(now -> now < 8 ? Set.of(1, 2) : now < 19 ? Set.of(2) : Set.of()))
                .isEmpty();
    }

    @Test
    void other_requests_do_not_postpone_the_repeat_of_a_lost_one() {
        assertThat(timesOfRepeats(now -> Set.of(-1, now))).startsWith(20);
    }

    @Test
    void the_delay_starts_over_once_all_is_answered() {
        assertThat(timesOfRepeats(now -> Set.of(now < 35 ? 1 : 2))).startsWith(10, 30, 45);
    }

    private List<Integer> timesOfRepeats(IntFunction<Set<Integer>> unanswered) {
        return IntStream.range(0, 120)
                .filter(now -> repeats.isDue(unanswered.apply(now), now))
                .boxed()
                .toList();
    }
}
