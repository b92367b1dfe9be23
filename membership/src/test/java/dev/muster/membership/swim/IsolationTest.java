package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.only;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Checks that a node reports isolation when it receives no packets, and reports when the isolation ends. */
class IsolationTest {
    private final SwimHarness node = new SwimHarness();

    @Test
    void a_node_that_receives_nothing_is_isolated_until_the_next_packet() {
        node.knowing(2, 3, 4, 5);

        node.run(Duration.ofMinutes(1));
        assertThat(only(SwimOutput.IsolationChanged.class, node.outputs))
                .containsExactly(new SwimOutput.IsolationChanged(Isolation.ISOLATED));
        assertThat(node.swim.isolation()).isEqualTo(Isolation.ISOLATED);
        node.forget();

        node.hear(2);
        assertThat(only(SwimOutput.IsolationChanged.class, node.outputs))
                .containsExactly(new SwimOutput.IsolationChanged(Isolation.CONNECTED));
        assertThat(node.swim.isolation()).isEqualTo(Isolation.CONNECTED);
    }

    /**
     * The threshold is the minimum suspicion timeout or two local protocol periods. Each void probe lengthens the
     * period.
     */
    @Test
    void isolation_starts_between_one_and_two_minimum_suspicion_timeouts() {
        node.knowing(2, 3, 4, 5);
        node.hear(2);

        node.run(Duration.ofSeconds(4).minusNanos(1));
        assertThat(node.swim.isolation()).isEqualTo(Isolation.CONNECTED);
        node.run(Duration.ofSeconds(4).plusNanos(1));
        assertThat(node.swim.isolation()).isEqualTo(Isolation.ISOLATED);
    }

    @Test
    void a_node_without_peers_is_not_isolated() {
        node.run(Duration.ofMinutes(1));

        assertThat(node.swim.isolation()).isEqualTo(Isolation.CONNECTED);
    }

    @Test
    void a_stalled_node_is_not_isolated() {
        node.among(2, 3);

        node.after(Duration.ofMinutes(1));

        assertThat(node.swim.isolation()).isEqualTo(Isolation.CONNECTED);
        assertThat(only(SwimOutput.IsolationChanged.class, node.outputs)).isEmpty();
    }

    @Test
    void isolation_ends_when_all_other_members_are_removed() {
        node.knowing(2, 3, 4, 5);
        node.run(Duration.ofMinutes(1));

        for (int number = 2; number <= 5; number++) {
            node.keep(node.swim.remove(node.nowNanos, SwimHarness.node(number)));
        }
        node.run(Duration.ofSeconds(5));

        assertThat(node.swim.isolation()).isEqualTo(Isolation.CONNECTED);
    }
}
