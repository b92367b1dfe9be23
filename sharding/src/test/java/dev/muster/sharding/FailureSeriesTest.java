package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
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
        public record Ping() implements Request<Prices, Void> {}

        private final AtomicInteger loads;

        Prices(AtomicInteger loads, AtomicInteger pings) {
            this.loads = loads;
            on(Ping.class, ping -> {
                pings.incrementAndGet();
                return done();
            });
        }

        @Override
        protected void onActivate() {
            loads.incrementAndGet();
            pipe(CompletableFuture.failedFuture(new IOException("down")), value -> new Ping());
        }
    }

    /** Takes jobs from a queue when it starts. Two of them fail. */
    public static final class Worker extends Entity<Worker> {
        public record Run(int job) implements Request<Worker, Void> {}

        private final Queue<Integer> jobs;

        Worker(Queue<Integer> jobs, Queue<Integer> finished) {
            this.jobs = jobs;
            on(Run.class, run -> {
                if (run.job() == 2 || run.job() == 5) {
                    throw new IllegalStateException("planted");
                }
                finished.add(run.job());
                return done();
            });
        }

        @Override
        protected void onActivate() {
            while (!jobs.isEmpty()) {
                self().tell(new Run(jobs.remove()));
            }
        }
    }

    @Test
    void the_tells_of_a_start_survive_failures_that_are_not_consecutive() {
        Queue<Integer> jobs = new ArrayDeque<>(List.of(1, 2, 3, 4, 5, 6));
        Queue<Integer> finished = new ArrayDeque<>();
        try (ClusterKit app =
                ClusterKit.of(ClusterKit.application().entity(Worker.class, () -> new Worker(jobs, finished)), 1)) {
            app.entity(Worker.class, "a").tell(new Worker.Run(0));
            app.advance(Duration.ofSeconds(1));

            assertThat(finished).containsExactly(0, 1, 3, 4, 6);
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
