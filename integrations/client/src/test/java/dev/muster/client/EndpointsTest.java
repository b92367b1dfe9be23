package dev.muster.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class EndpointsTest {
    private final Endpoints endpoints = new Endpoints(List.of("a", "b", "c"));

    @Test
    void healthy_urls_share_the_calls_evenly() {
        endpoints.markFailed("a", 0);

        assertThat(choose(4, 1)).containsExactly("b", "c", "b", "c");
    }

    @Test
    void a_failed_url_gets_one_trial_per_interval() {
        endpoints.markFailed("a", 0);

        assertThat(choose(9, Endpoints.TRIAL_INTERVAL_NANOS)).containsOnlyOnce("a");
    }

    @Test
    void a_url_that_responds_again_gets_its_share() {
        endpoints.markFailed("a", 0);
        endpoints.markHealthy("a");

        assertThat(choose(4, 1)).containsExactly("a", "b", "c", "a");
    }

    @Test
    void a_failed_url_is_used_if_no_other_is_left() {
        endpoints.markFailed("b", 0);

        assertThat(endpoints.choose(Set.of("a", "c"), 1)).isEqualTo("b");
    }

    private List<String> choose(int count, long nowNanos) {
        return Stream.generate(() -> endpoints.choose(Set.of(), nowNanos))
                .limit(count)
                .toList();
    }
}
