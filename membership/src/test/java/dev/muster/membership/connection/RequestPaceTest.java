package dev.muster.membership.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.connection.ConnectionProgress.Action;
import dev.muster.membership.connection.RequestPace.Requests;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RequestPaceTest {
    private final CheckBudget budget = new CheckBudget();
    private final RequestPace pace = new RequestPace(Duration.ofSeconds(1));

    @Test
    void a_peer_that_is_silent_for_a_lease_gets_one_request_per_second_until_it_is_heard() {
        assertThat(IntStream.rangeClosed(1, 19)
                        .filter(tick ->
                                tick(Action.REQUEST, Action.NONE, tick == 14).isOnControl()))
                .containsExactly(1, 2, 3, 4, 8, 12, 14, 15, 16, 17);
    }

    @Test
    void an_idle_peer_gets_its_first_request_at_once() {
        IntStream.range(0, 10).forEach(tick -> tick(Action.NONE, Action.NONE, false));

        assertThat(tick(Action.NONE, Action.REQUEST, false)).isEqualTo(new Requests(false, true));
        assertThat(tick(Action.NONE, Action.REQUEST_ON_BOTH, false)).isEqualTo(new Requests(true, true));
    }

    private Requests tick(Action control, Action messages, boolean wasHeard) {
        budget.startTick(0, 1, false);
        return pace.tick(control, messages, wasHeard, budget);
    }
}
