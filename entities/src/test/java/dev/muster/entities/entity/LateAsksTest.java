package dev.muster.entities.entity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.OneWayReplyTo;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LateAsksTest {
    private long nowNanos;
    private final Queue<Runnable> pool = new ArrayDeque<>();
    private final LateAsks lateAsks = new LateAsks(pool::add, () -> nowNanos);
    private final LateAsks.ServiceTime time = new LateAsks.ServiceTime();

    /** Inherits the methods that discard replies. */
    private record Ask(long timeoutMillis, long callerRemainingMillis) implements ExpiringAsk, OneWayReplyTo {
        @Override
        public boolean hasExpired() {
            return callerRemainingMillis == 0;
        }
    }

    @Test
    void rare_expired_asks_are_no_overload() {
        for (int count = 0; count < 100; count++) {
            nowNanos += LateAsks.MEMORY_NANOS + 1;
            lateAsks.checkExpiry(new Ask(1000, 0));
        }

        assertThat(lateAsks.isOverloaded()).isFalse();
    }

    @Test
    void an_overload_starts_with_several_expired_asks_and_ends_by_itself() {
        for (int count = 0; count < LateAsks.TOLERATED; count++) {
            lateAsks.checkExpiry(new Ask(1000, 0));
        }
        assertThat(lateAsks.isOverloaded()).isTrue();

        nowNanos += LateAsks.MEMORY_NANOS + 1;

        assertThat(lateAsks.isOverloaded()).isFalse();
    }

    @Test
    void an_ask_is_refused_if_the_queue_takes_longer_than_its_timeout() {
        handleFor(10);

        assertThat(lateAsks.tryAdmit(new Ask(1000, 1000), 90, time)).isTrue();
        assertThat(lateAsks.tryAdmit(new Ask(1000, 1000), 110, time)).isFalse();
    }

    @Test
    void an_ask_is_dropped_if_it_would_expire_in_its_handler() {
        handleFor(100);

        assertThat(lateAsks.shouldDrop(new Ask(1000, 400), time)).isFalse();
        assertThat(lateAsks.shouldDrop(new Ask(1000, 90), time)).isTrue();
    }

    @Test
    void an_ask_that_has_not_waited_runs_whatever_the_average() {
        handleFor(60_000);

        assertThat(lateAsks.tryAdmit(new Ask(1000, 1000), 0, time)).isTrue();
        assertThat(lateAsks.shouldDrop(new Ask(1000, 990), time)).isFalse();
    }

    @Test
    void an_ask_with_an_unknown_timeout_is_never_late() {
        handleFor(100);

        assertThat(lateAsks.tryAdmit(new Ask(-1, -1), 1000, time)).isTrue();
        assertThat(lateAsks.shouldDrop(new Ask(-1, -1), time)).isFalse();
    }

    @Test
    void an_ask_to_an_idle_entity_is_refused_only_while_the_pool_is_behind() {
        for (int count = 0; count < 500; count++) {
            lateAsks.tryAdmit(null, 0, null);
        }
        for (int count = 0; count < 100; count++) {
            handleFor(10);
        }
        assertThat(lateAsks.tryAdmit(new Ask(1000, 1000), 0, null)).isFalse();

        pool.remove().run();
        assertThat(lateAsks.tryAdmit(new Ask(1000, 1000), 0, null)).isFalse();
        pool.remove().run();

        assertThat(lateAsks.tryAdmit(new Ask(1000, 1000), 0, null)).isTrue();
    }

    private void handleFor(long millis) {
        lateAsks.onRequestStarted(time);
        nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
        lateAsks.onInputFinished(time);
    }
}
