package dev.muster.sharding.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StateRetriesTest {
    @Test
    void the_timeout_doubles_up_to_a_limit_in_a_large_cluster() {
        assertThat(timeoutSeconds(36, false)).containsExactly(2L, 4L, 8L, 8L);
    }

    @Test
    void the_timeout_stays_short_in_a_small_cluster() {
        assertThat(timeoutSeconds(3, false)).containsOnly(1L);
    }

    @Test
    void the_timeout_stays_short_while_a_member_is_unreachable() {
        assertThat(timeoutSeconds(36, true)).containsOnly(1L);
    }

    private static List<Long> timeoutSeconds(int memberCount, boolean hasUnreachableMember) {
        return IntStream.rangeClosed(1, 4)
                .mapToObj(failures ->
                        StateRetries.timeoutAfter(failures, Duration.ofSeconds(1), memberCount, hasUnreachableMember))
                .map(Duration::toSeconds)
                .toList();
    }
}
