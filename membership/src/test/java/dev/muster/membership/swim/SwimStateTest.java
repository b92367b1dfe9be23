package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.alive;
import static dev.muster.membership.swim.SwimHarness.node;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.EnumSet;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the limits and timeouts that are derived from the cluster size. */
class SwimStateTest {
    private static SwimState clusterOf(int size, SwimSettings settings, EnumSet<SwimRule> rules) {
        SwimState state = new SwimState(alive(1), settings, rules, new SplittableRandom(1), 0);
        for (int number = 2; number <= size; number++) {
            state.table.put(alive(number));
        }
        return state;
    }

    /** The limit grows logarithmically: it is 9 up to 19 nodes, 12 up to 53, and 15 from 54. */
    @ParameterizedTest(name = "{0} nodes: {1} times")
    @CsvSource({
        "1, 3",
        "2, 6",
        "10, 9",
        "19, 9",
        "20, 12",
        "53, 12",
        "54, 15",
        "100, 15",
        "128, 15",
        "1000, 21",
        "2000, 24",
        "10000, 30"
    })
    void an_update_is_sent_lambda_log_n_times(int size, int times) {
        SwimState state = clusterOf(size, SwimSettings.lan(), EnumSet.allOf(SwimRule.class));

        assertThat(state.retransmitLimit()).isEqualTo(times);
    }

    @Test
    void the_retransmit_limit_follows_the_cluster_size() {
        SwimState state = clusterOf(54, SwimSettings.lan(), EnumSet.allOf(SwimRule.class));
        assertThat(state.retransmitLimit()).isEqualTo(15);

        state.table.remove(node(2));

        assertThat(state.retransmitLimit()).isEqualTo(12);
    }

    /**
     * The timeout is the greater of the configured minimum and twice the time that gossip needs to reach all members.
     */
    @ParameterizedTest(name = "{0} nodes, least {1} ms: {2} ms")
    @CsvSource({
        "10, 4000, 4000",
        "128, 4000, 4000",
        "10000, 4000, 4000",
        "10, 2000, 2000",
        "128, 2000, 2400",
        "10000, 2000, 3600"
    })
    void the_minimum_suspicion_timeout_covers_the_spread_of_a_refutation(
            int size, long leastMillis, long expectedMillis) {
        SwimSettings settings =
                SwimSettings.lan().with(new SwimSettings.Suspicion(Duration.ofMillis(leastMillis), 6, 3));

        SwimState state = clusterOf(size, settings, EnumSet.allOf(SwimRule.class));

        assertThat(state.minSuspicionTimeoutNanos() / SwimHarness.MILLISECOND).isEqualTo(expectedMillis);
    }

    /** The timeout is alpha * max(1, log10 n) * T, where T is the protocol period. */
    @ParameterizedTest(name = "{0} nodes: {1} ms")
    @CsvSource({"2, 4000", "10, 4000", "100, 8000", "128, 8428", "1000, 12000", "10000, 16000"})
    void without_the_refutation_time_rule_the_minimum_timeout_grows_with_log10(int size, long expectedMillis) {
        SwimState state =
                clusterOf(size, SwimSettings.lan(), EnumSet.complementOf(EnumSet.of(SwimRule.REFUTATION_TIME)));

        assertThat(state.minSuspicionTimeoutNanos() / SwimHarness.MILLISECOND).isEqualTo(expectedMillis);
    }

    @Test
    void querying_an_unknown_node_creates_no_peer_record() {
        SwimState state = clusterOf(3, SwimSettings.lan(), EnumSet.allOf(SwimRule.class));

        assertThat(state.probeTimeoutNanos(node(77))).isEqualTo(500 * SwimHarness.MILLISECOND);

        assertThat(state.findPeer(node(77))).isNull();
    }
}
