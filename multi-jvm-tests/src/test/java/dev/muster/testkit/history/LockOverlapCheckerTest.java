package dev.muster.testkit.history;

import static dev.muster.testkit.history.Verdicts.assertValid;
import static dev.muster.testkit.history.Verdicts.assertViolated;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LockOverlapCheckerTest {
    private final HistoryBuilder history = new HistoryBuilder();

    @Test
    void holders_may_take_turns() {
        held(1, 2, "n1", 1);
        held(3, 4, "n2", 2);
        held(5, 6, "n1", 3);

        assertValid(verdict());
    }

    @Test
    void a_holder_that_continues_after_the_next_grant_overlaps() {
        held(1, 2, "n1", 1);
        held(3, 4, "n2", 2);
        held(5, 6, "n1", 1);

        assertViolated(verdict()).contains("lock bills", "n1 with token 1", "n2 with token 2");
    }

    @Test
    void two_nodes_with_the_same_token_are_different_holders() {
        held(1, 2, "n1", 1);
        held(3, 4, "n2", 1);
        held(5, 6, "n1", 1);

        assertViolated(verdict()).contains("overlapping holders");
    }

    @Test
    void a_pause_during_the_last_observation_is_not_an_overlap() {
        held(1, 2, "n1", 1);
        held(3, 9, "n1", 1);
        held(5, 6, "n2", 2);
        held(7, 8, "n2", 2);

        assertValid(verdict());
    }

    @Test
    void a_pause_during_the_only_observation_is_not_an_overlap() {
        held(1, 6, "n1", 1);
        held(3, 4, "n2", 2);
        held(7, 8, "n2", 2);

        assertValid(verdict());
    }

    @Test
    void an_observation_survives_the_text_format() {
        held(1, 2, "n1", 7);

        assertThat(Transcript.parse(history.transcript().text())).isEqualTo(history.transcript());
    }

    @Test
    void observations_are_selected_by_the_name_of_the_lock() {
        held(1, 2, "n1", 7);

        assertThat(history.transcript().only("bills"::equals).events()).hasSize(1);
        assertThat(history.transcript().only("mail"::equals).events()).isEmpty();
    }

    @Test
    void different_locks_are_independent() {
        held(1, 2, "n1", 1);
        history.seen(new Event.LockHeld(3, 4, "n2", "mail", 2));
        held(5, 6, "n1", 1);

        assertValid(verdict());
    }

    private void held(long from, long to, String node, long token) {
        history.seen(new Event.LockHeld(from, to, node, "bills", token));
    }

    private Verdict verdict() {
        return Checks.exclusiveLocks(history.transcript());
    }
}
