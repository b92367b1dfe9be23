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
    private static final int SMALL = 100;

    private final ConnectionProgress control = new ConnectionProgress(true);
    private final ConnectionProgress messages = new ConnectionProgress(false);

    @Test
    void a_connection_whose_acknowledgments_keep_coming_costs_nothing_however_far_they_lag() {
        assertThat(run(100, tick -> messages.tick(10 * tick, tick, SMALL, true)))
                .containsOnly(Action.NONE);
    }

    @Test
    void a_dead_connection_in_use_is_replaced_after_seven_ticks_although_the_peer_is_heard() {
        assertThat(run(7, tick -> messages.tick(tick, 0, SMALL, true)))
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
        List<Action> actions = run(100, tick -> control.tick(1, 0, 0, false));

        assertThat(actions.indexOf(Action.REQUEST)).isEqualTo(11);
        assertThat(actions.subList(actions.indexOf(Action.REPLACE) + 1, 100)).containsOnly(Action.NONE);
    }

    @Test
    void a_silent_peer_keeps_its_message_connection_until_it_is_heard_again() {
        assertThat(run(100, tick -> messages.tick(tick, 0, SMALL, false))).doesNotContain(Action.REPLACE);

        assertThat(run(4, tick -> messages.tick(100, 0, 0, true))).endsWith(Action.REPLACE);
    }

    @Test
    void replacements_that_do_not_help_slow_down_to_a_limit() {
        List<Action> actions = run(75, tick -> control.tick(tick, 0, SMALL, false));

        assertThat(IntStream.rangeClosed(1, 75).filter(tick -> actions.get(tick - 1) == Action.REPLACE))
                .containsExactly(7, 18, 37, 56, 75);
    }

    @Test
    void the_longer_wait_outlasts_an_acknowledgment_and_ends_after_a_calm_time() {
        assertThat(run(7, tick -> control.tick(tick, 0, SMALL, false))).endsWith(Action.REPLACE);

        assertThat(run(11, tick -> control.tick(8 + tick, 8, SMALL, false))).endsWith(Action.REPLACE);
        run(40, tick -> control.tick(20, 20, 0, true));
        assertThat(run(7, tick -> control.tick(20 + tick, 20, SMALL, false))).endsWith(Action.REPLACE);
    }

    @Test
    void a_large_message_gets_time_to_arrive_until_it_is_acknowledged() {
        assertThat(run(32, tick -> messages.tick(tick, 0, tick == 1 ? 256 << 10 : SMALL, true)))
                .doesNotContain(Action.REPLACE);

        assertThat(run(7, tick -> messages.tick(32 + tick, 1, SMALL, true))).endsWith(Action.REPLACE);
    }

    @Test
    void message_numbers_may_wrap_around() {
        int step = Integer.MAX_VALUE / 2;

        assertThat(run(20, tick -> control.tick(tick * step + 1, tick * step, SMALL, true)))
                .containsOnly(Action.NONE);
        assertThat(run(20, tick -> control.tick(20 * step + 1, 20 * step + 1, 0, true)))
                .containsOnly(Action.NONE);
    }

    @Test
    void a_longer_lease_makes_the_ticks_longer_but_a_shorter_one_does_not_make_them_shorter() {
        assertThat(ConnectionProgress.tickInterval(Duration.ofSeconds(12))).hasSeconds(1);
        assertThat(ConnectionProgress.tickInterval(Duration.ofMillis(100))).hasMillis(250);
    }

    private static List<Action> run(int ticks, IntFunction<Action> tick) {
        List<Action> actions = new ArrayList<>();
        IntStream.rangeClosed(1, ticks).forEach(number -> actions.add(tick.apply(number)));
        return actions;
    }
}
