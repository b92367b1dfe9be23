package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class FailureSeriesTest {
    private final AtomicInteger loads = new AtomicInteger();
    private final AtomicInteger pings = new AtomicInteger();

    public static final class Ticker extends DurableEntity<Ticker, Integer> {
        public record Tick() implements Request<Ticker, Void> {}

        public record Fail() implements Request<Ticker, Void> {}

        Ticker() {
            super(0);
            on(
                    Tick.class,
                    tick -> save(state() + 1)
                            .remind("tick", Duration.ofMillis(200), new Tick())
                            .thenDone());
            on(Fail.class, fail -> {
                throw new IllegalStateException("planted");
            });
        }
    }

    /** Calls a service that is down on each start. */
    public static final class Prices extends Entity<Prices> {
        public record Load() implements Request<Prices, Void> {}

        public record Ping() implements Request<Prices, Void> {}

        Prices(AtomicInteger loads, AtomicInteger pings) {
            on(Load.class, load -> {
                loads.incrementAndGet();
                pipe(CompletableFuture.failedFuture(new IOException("down")), value -> new Load());
                return done();
            });
            on(Ping.class, ping -> {
                pings.incrementAndGet();
                return done();
            });
        }

        @Override
        protected void onActivate() {
            self().tell(new Load());
        }
    }

    @Test
    void a_reminder_that_commits_ends_a_series() {
        try (ClusterKit app = ClusterKit.of(ClusterKit.application().entity(Ticker.class, Ticker::new), 1)) {
            EntityRef<Ticker> ticker = app.entity(Ticker.class, "a");
            ticker.await(new Ticker.Tick());

            for (int second = 0; second < 10; second++) {
                app.advance(Duration.ofSeconds(1));
                assertThatThrownBy(() -> ticker.await(new Ticker.Fail())).hasMessageContaining("planted");
            }
        }
    }

    @Test
    void tells_still_wait_after_hours_of_failed_starts() {
        try (ClusterKit app =
                ClusterKit.of(ClusterKit.application().entity(Prices.class, () -> new Prices(loads, pings)), 1)) {
            app.entity(Prices.class, "a").tell(new Prices.Ping());
            app.advance(Duration.ofHours(3));
            assertThat(loads).hasValueGreaterThan(1000);
            pings.set(0);

            app.entity(Prices.class, "a").tell(new Prices.Ping());
            app.advance(Duration.ofSeconds(11));

            assertThat(pings).hasValue(1);
        }
    }
}
