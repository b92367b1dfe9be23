package dev.muster.membership.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.connection.ConnectionProgress.Action;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConnectionProgressTest {
    private static final Duration LEASE = Duration.ofSeconds(3);
    private static final int SMALL = 100;

    private final CheckBudget budget = new CheckBudget();
    private final ConnectionProgress control = new ConnectionProgress(true, LEASE);
    private final ConnectionProgress messages = new ConnectionProgress(false, LEASE);

    @Test
    void a_connection_whose_acknowledgments_keep_coming_costs_nothing_however_far_they_lag() {
        assertThat(run(100, tick -> tick(messages, 10 * tick, tick, SMALL, true)))
                .containsOnly(Action.NONE);
    }

    @Test
    void a_dead_connection_in_use_is_replaced_after_seven_ticks_although_the_peer_is_heard() {
        assertThat(run(7, tick -> tick(messages, tick, 0, SMALL, true)))
                .containsExactly(
                        Action.NONE,
                        Action.NONE,
                        Action.REQUEST,
                        Action.REQUEST_ON_BOTH,
                        Action.REQUEST_ON_BOTH,
                        Action.REQUEST_ON_BOTH,
                        Action.REPLACE);
    }

    @Test
    void a_lone_message_is_checked_later_and_an_idle_connection_never() {
        List<Action> actions = run(100, tick -> tick(control, 1, 0, 0, false));

        assertThat(actions.indexOf(Action.REQUEST)).isEqualTo(11);
        assertThat(actions.subList(actions.indexOf(Action.REPLACE) + 1, 100)).containsOnly(Action.NONE);
    }

    @Test
    void a_silent_peer_keeps_its_message_connection_until_it_is_heard_again() {
        assertThat(run(100, tick -> tick(messages, tick, 0, SMALL, false))).doesNotContain(Action.REPLACE);

        assertThat(run(4, tick -> tick(messages, 100, 0, 0, true))).endsWith(Action.REPLACE);
    }

    @Test
    void further_replacements_wait_longer() {
        List<Action> actions = run(64, tick -> tick(control, tick, 0, SMALL, false));

        assertThat(IntStream.rangeClosed(1, 64).filter(tick -> actions.get(tick - 1) == Action.REPLACE))
                .containsExactly(7, 26, 45, 64);
    }

    @Test
    void the_longer_wait_outlasts_an_acknowledgment_and_ends_after_a_calm_time() {
        assertThat(run(7, tick -> tick(control, tick, 0, SMALL, false))).endsWith(Action.REPLACE);

        assertThat(run(19, tick -> tick(control, 8 + tick, 8, SMALL, false))).endsWith(Action.REPLACE);
        run(41, tick -> tick(control, 30, 30, 0, true));
        assertThat(run(7, tick -> tick(control, 30 + tick, 30, SMALL, false))).endsWith(Action.REPLACE);
    }

    @Test
    void a_control_connection_survives_acknowledgments_that_come_ever_later() {
        int sent = 0;
        for (int delay : new int[] {5, 5, 5, 8, 8, 8, 12, 12, 12}) {
            int acknowledged = sent;
            assertThat(run(delay, tick -> tick(control, acknowledged + tick, acknowledged, SMALL, false)))
                    .doesNotContain(Action.REPLACE);
            sent += delay;
        }
    }

    @Test
    void a_slow_cluster_adds_no_wait_if_the_peer_answers_on_the_other_connection() {
        IntStream.range(0, 5).forEach(sample -> budget.recordRoundTrip(10));

        assertThat(run(7, tick -> tick(control, tick, 0, SMALL, true))).endsWith(Action.REPLACE);
    }

    @Test
    void a_large_message_gets_time_to_arrive_until_it_is_acknowledged() {
        assertThat(run(32, tick -> tick(messages, tick, 0, tick == 1 ? 256 << 10 : SMALL, true)))
                .doesNotContain(Action.REPLACE);

        assertThat(run(7, tick -> tick(messages, 32 + tick, 1, SMALL, true))).endsWith(Action.REPLACE);
    }

    @Test
    void message_numbers_may_wrap_around() {
        int step = Integer.MAX_VALUE / 2;

        assertThat(run(20, tick -> tick(control, tick * step + 1, tick * step, SMALL, true)))
                .containsOnly(Action.NONE);
        assertThat(run(20, tick -> tick(control, 20 * step + 1, 20 * step + 1, 0, true)))
                .containsOnly(Action.NONE);
    }

    @Test
    void a_connection_that_is_being_opened_gets_more_time_until_it_has_delivered() {
        control.onConnecting(1);

        assertThat(run(18, tick -> tick(control, tick, 0, SMALL, false))).doesNotContain(Action.REPLACE);
        assertThat(run(7, tick -> tick(control, 18 + tick, 18, SMALL, false))).endsWith(Action.REPLACE);
    }

    @Test
    void a_long_lease_lengthens_the_wait_but_hardly_that_of_the_message_connection() {
        ConnectionProgress slowControl = new ConnectionProgress(true, Duration.ofSeconds(30));
        ConnectionProgress slowMessages = new ConnectionProgress(false, Duration.ofSeconds(30));

        assertThat(run(60, tick -> tick(slowControl, tick, 0, SMALL, true)).indexOf(Action.REPLACE))
                .isEqualTo(47);
        assertThat(run(50, tick -> tick(slowMessages, tick, 0, SMALL, true)).indexOf(Action.REPLACE))
                .isEqualTo(10);
    }

    private Action tick(ConnectionProgress progress, int sent, int acknowledged, int maxBytes, boolean isReady) {
        budget.startTick(0, 1, false);
        return progress.tick(sent, acknowledged, maxBytes, isReady, budget);
    }

    private static List<Action> run(int ticks, IntFunction<Action> tick) {
        List<Action> actions = new ArrayList<>();
        IntStream.rangeClosed(1, ticks).forEach(number -> actions.add(tick.apply(number)));
        return actions;
    }
}
