package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An entity whose own start makes it fail backs off, and one that a few of its clients make fail does not. */
@Tag("real-time")
class FailingStartWorkTest {
    private static final Map<String, Integer> STARTS = new ConcurrentHashMap<>();

    private static ActorTestKit kit;
    private static Sharding sharding;

    /** Its id names the work through which each start leads to a failing pipe. */
    static final class Feed extends Entity<Feed> {
        record Ping() implements Request<Feed, Void> {}

        record Relay() implements Request<Feed, Void> {}

        record Load(boolean isBroken) implements Request<Feed, Void> {}

        record Defer() implements Request<Feed, Void> {}

        Feed() {
            on(Ping.class, ping -> done());
            on(Relay.class, relay -> {
                self().tell(new Load(true));
                return done();
            });
            on(Load.class, load -> {
                load(load.isBroken());
                return done();
            });
            on(Defer.class, defer -> {
                timers().after("load", Duration.ofMillis(1), new Load(true));
                return done();
            });
        }

        private void load(boolean isBroken) {
            pipe(
                    isBroken
                            ? CompletableFuture.failedFuture(new IOException("down"))
                            : CompletableFuture.completedFuture(1),
                    value -> new Ping());
        }

        @Override
        protected void onActivate() {
            STARTS.merge(id(), 1, Integer::sum);
            self().tell(new Ping());
            switch (id()) {
                case "pipe" -> load(true);
                case "tell" -> self().tell(new Load(true));
                case "two-tells" -> self().tell(new Relay());
                case "tell-and-timer" -> self().tell(new Defer());
                case "pipe-and-tell" -> pipe(CompletableFuture.completedFuture(1), value -> new Relay());
                default -> {}
            }
        }
    }

    static final class Broken extends Entity<Broken> {
        record Open() implements Request<Broken, Void> {}

        Broken() {
            on(Open.class, open -> done());
        }

        @Override
        protected void onActivate() {
            throw new IllegalStateException("no session for " + id());
        }
    }

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        kit = TestNode.start(snapshots, Map.of());
        EntitySettings settings = TestNode.PATIENT.withRestartBackoff(Duration.ofMinutes(10), Duration.ofMinutes(10));
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Feed.class, Feed::new, settings),
                        new EntityType<>(Broken.class, Broken::new, settings)),
                ShardingSettings.defaults().withShards(4));
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    @ParameterizedTest
    @ValueSource(strings = {"pipe", "tell", "two-tells", "tell-and-timer", "pipe-and-tell"})
    void an_entity_that_fails_after_every_start_backs_off_although_requests_succeed(String id) {
        EntityRef<Feed> feed = sharding.entity(Feed.class, id);

        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThatExceptionOfType(EntityFailed.class)
                        .isThrownBy(() -> feed.await(new Feed.Ping()))
                        .withMessageContaining("failed 2 times in a row"));

        assertThat(STARTS.get(id)).isLessThan(5);
    }

    @Test
    void an_entity_whose_pipe_fails_for_a_few_clients_restarts_at_once() {
        EntityRef<Feed> feed = sharding.entity(Feed.class, "clients");

        for (int failure = 1; failure <= 5; failure++) {
            int expectedStarts = failure + 1;
            feed.await(new Feed.Load(false));
            feed.await(new Feed.Load(true));
            await().pollInterval(Duration.ofMillis(1)).until(() -> STARTS.getOrDefault("clients", 0) == expectedStarts);
        }

        feed.await(new Feed.Ping());
    }

    @Test
    void many_entities_that_fail_in_the_same_way_are_logged_once() {
        CapturedLog log = new CapturedLog();
        try (log) {
            IntStream.range(0, 500)
                    .mapToObj(id -> sharding.entity(Broken.class, "b" + id)
                            .ask(new Broken.Open())
                            .handle((reply, failure) -> failure)
                            .toCompletableFuture())
                    .toList()
                    .forEach(failure -> assertThat(failure.join()).isNotNull());
        }

        assertThat(log.containing("could not start")).hasSize(1);
    }
}
