package dev.muster.membership.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.connection.ConnectionProgress.Action;
import dev.muster.membership.connection.RequestPace.Requests;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RequestPaceTest {
    private final CheckBudget budget = new CheckBudget();
    private final RequestPace pace = new RequestPace();

    @Test
    void a_request_is_repeated_after_an_answer_and_otherwise_every_two_seconds() {
        assertThat(IntStream.rangeClosed(1, 22)
                        .filter(tick -> tick(Action.NONE, Action.REQUEST_ON_BOTH, tick == 12 || tick == 13)
                                .isOnControl()))
                .containsExactly(1, 9, 12, 13, 21);
    }

    @Test
    void a_request_is_repeated_on_a_new_connection() {
        tick(Action.REQUEST_ON_BOTH, Action.NONE, false);

        pace.onConnecting();

        assertThat(tick(Action.REQUEST_ON_BOTH, Action.NONE, false)).isEqualTo(new Requests(true, true));
    }

    @Test
    void a_request_is_repeated_when_the_control_connection_delivers_again() {
        tick(Action.REQUEST_ON_BOTH, Action.REQUEST_ON_BOTH, false);

        assertThat(tick(Action.NONE, Action.REQUEST_ON_BOTH, false)).isEqualTo(new Requests(true, true));
    }

    @Test
    void an_idle_peer_gets_its_first_request_at_once() {
        IntStream.range(0, 10).forEach(tick -> tick(Action.NONE, Action.NONE, false));

        assertThat(tick(Action.NONE, Action.REQUEST, false)).isEqualTo(new Requests(false, true));
        assertThat(tick(Action.NONE, Action.REQUEST_ON_BOTH, false)).isEqualTo(new Requests(true, true));
    }

    private Requests tick(Action control, Action messages, boolean hasAnswered) {
        budget.startTick(0, 1, false);
        return pace.tick(control, messages, hasAnswered, budget);
    }
}
