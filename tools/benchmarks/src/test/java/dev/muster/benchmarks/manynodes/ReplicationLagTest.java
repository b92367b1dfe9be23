package dev.muster.benchmarks.manynodes;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ReplicationLagTest {
    private final ReplicationLag lag = new ReplicationLag();

    @Test
    void a_write_stops_lagging_once_all_replicas_have_it() {
        lag.recordWrite(1, 100);

        lag.update(number -> true, 130);
        lag.update(number -> true, 900);

        assertThat(lag.longest()).isEqualTo(Duration.ofNanos(30));
    }

    @Test
    void a_missing_write_keeps_lagging_although_later_ones_have_arrived() {
        lag.recordWrite(1, 100);
        lag.recordWrite(2, 200);

        lag.update(number -> number == 2, 300);
        lag.update(number -> number == 2, 900);

        assertThat(lag.longest()).isEqualTo(Duration.ofNanos(800));
    }

    @Test
    void a_quick_write_does_not_hide_an_earlier_slow_one() {
        lag.recordWrite(1, 100);
        lag.update(number -> true, 600);

        lag.recordWrite(2, 700);
        lag.update(number -> true, 710);

        assertThat(lag.longest()).isEqualTo(Duration.ofNanos(500));
    }
}
