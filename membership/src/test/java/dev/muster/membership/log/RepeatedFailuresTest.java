package dev.muster.membership.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class RepeatedFailuresTest {
    private final List<Runnable> timers = new ArrayList<>();
    private long nowNanos;
    private final RepeatedFailures failures = new RepeatedFailures(() -> nowNanos, timers::add);

    @Test
    void the_same_failure_of_many_subjects_is_new_once_and_then_logged_as_a_count() {
        Logger logger = (Logger) LoggerFactory.getLogger(RepeatedFailures.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);

        long logged = IntStream.range(0, 100_000)
                .filter(id -> failures.isNew("Cart " + id, "failed", new IllegalStateException("no " + id)))
                .count();
        timers.forEach(Runnable::run);
        logger.detachAppender(log);

        assertThat(logged).isEqualTo(1);
        assertThat(log.list)
                .singleElement()
                .extracting(ILoggingEvent::getFormattedMessage)
                .asString()
                .contains(": 99999.", "Cart 99999 failed");
    }

    @Test
    void a_failure_from_another_place_is_new() {
        failures.isNew("Cart", "failed", new IllegalStateException());

        assertThat(failures.isNew("Cart", "failed", new IllegalStateException()))
                .isTrue();
    }

    @Test
    void a_failure_is_new_again_after_a_quiet_minute() {
        Throwable failure = new IllegalStateException();
        failures.isNew("Cart", "failed", failure);

        nowNanos += RepeatedFailures.INTERVAL.toNanos();

        assertThat(failures.isNew("Cart", "failed", failure)).isTrue();
    }

    @Test
    void the_number_of_distinct_failures_is_bounded() {
        long logged = IntStream.range(0, 1000)
                .filter(kind -> failures.isNew("Cart", "failed in " + kind, new IllegalStateException()))
                .count();

        assertThat(logged).isEqualTo(RepeatedFailures.MAX_DISTINCT_FAILURES + 1);
    }
}
