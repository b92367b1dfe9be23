package dev.muster.persistence.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LoginBackoffTest {
    private final LoginBackoff<Exception> backoff = new LoginBackoff<>();
    private final Exception rejection = new Exception("wrong password");

    @Test
    void the_pause_between_rejected_logins_doubles_up_to_two_minutes() {
        List<Integer> logins = new ArrayList<>();

        for (int second = 0; second < 400; second++) {
            long nowNanos = Duration.ofSeconds(second).toNanos();
            if (backoff.rejectionUnlessDue(nowNanos).isEmpty()) {
                logins.add(second);
                backoff.onRejected(rejection, nowNanos);
            }
        }

        assertThat(logins).containsExactly(0, 1, 3, 7, 15, 31, 63, 127, 247, 367);
    }

    @Test
    void only_one_of_several_callers_logs_in_when_a_login_is_due() {
        long dueNanos = Duration.ofSeconds(1).toNanos();
        backoff.onRejected(rejection, 0);

        assertThat(backoff.rejectionUnlessDue(dueNanos)).isEmpty();
        assertThat(backoff.rejectionUnlessDue(dueNanos)).contains(rejection);
    }

    @Test
    void another_result_ends_the_backoff() {
        backoff.onRejected(rejection, 0);

        backoff.reset();

        assertThat(backoff.rejectionUnlessDue(0)).isEmpty();
    }
}
