package dev.muster.sharding.explore;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs eight senders, four nodes and fifty entities through passivations, completed and abandoned hand-offs, restarts
 * and stalls. No message may be lost, reordered or duplicated.
 */
@Tag("extended")
class RandomScheduleTest {
    private static final Logger LOG = LoggerFactory.getLogger(RandomScheduleTest.class);
    private static final int ANY = Integer.MAX_VALUE;
    private static final Scenario LARGE = new Scenario(
            4,
            List.of(0, 1, 2, 3, 0, 1, 2, 3),
            ANY,
            50,
            new Scenario.Limits(ANY, ANY, ANY, ANY, Scenario.Change.NONE),
            true);

    @Test
    @Tag("slow")
    void invariants_hold_for_one_minute_of_one_random_schedule() {
        run(Duration.ofMinutes(1), 1);
    }

    @Test
    @Tag("slow")
    void invariants_hold_for_ten_seconds_of_other_random_schedules() {
        run(Duration.ofSeconds(10), 2, 6);
    }

    @Test
    @Tag("chaos")
    void invariants_hold_for_ten_minutes_of_one_random_schedule() {
        run(Duration.ofMinutes(10), 1);
    }

    @Test
    @Tag("chaos")
    void invariants_hold_for_ten_seconds_of_many_random_schedules() {
        run(Duration.ofSeconds(10), 7, 60);
    }

    @ParameterizedTest
    @EnumSource(
            names = {"CLOSES_WITHOUT_A_LOOK", "STOPS_WITH_ENTITIES_IN_MEMORY", "NO_IN_FLIGHT_COUNT", "OPENS_ON_A_GUESS"
            })
    void a_planted_fault_is_found(Fault fault) {
        RandomSchedule schedule = new RandomSchedule(LARGE, fault, 1);

        assertThatExceptionOfType(Violation.class).isThrownBy(() -> schedule.run(Duration.ofMinutes(1)));
    }

    private static void run(Duration span, long firstSeed, long lastSeed) {
        for (long seed = firstSeed; seed <= lastSeed; seed++) {
            run(span, seed);
        }
    }

    private static void run(Duration span, long seed) {
        RandomSchedule schedule = new RandomSchedule(LARGE, Fault.NONE, seed);

        assertThatCode(() -> LOG.info("seed {}, {}: {}", seed, span, schedule.run(span)))
                .as("seed %d", seed)
                .doesNotThrowAnyException();
    }
}
